using System.Collections.Concurrent;

namespace Barnabas.Simulation.Services;

/// <summary>A record that was written, and what each group has done with it. Thread-safe.</summary>
internal sealed class Entry(string value, string topic, Behaviour behaviour)
{
    public string Value => value;

    public string Topic => topic;

    public Behaviour Behaviour => behaviour;

    /// <summary>The partition as logs name it, and the offset. Unknown for records of the outbox.</summary>
    public (string Partition, long Offset) Place { get; set; } = (topic, -1);

    /// <summary>Whether it was deleted before anybody read it, so that a warning is all that can be asked for.</summary>
    public bool HasExpired { get; set; }

    /// <summary>Whether nobody can get it at the moment: its topic was deleted, its partition is offline, or its dead letter is refused.</summary>
    public bool IsOutOfReach { get; set; }

    public ConcurrentDictionary<string, int> Attempts { get; } = [];

    /// <summary>The groups that have handled it, moved it, or reported it as skipped.</summary>
    public ConcurrentDictionary<string, bool> SettledBy { get; } = [];

    public override string ToString() => $"{value} ({Place.Partition}@{Place.Offset}, {behaviour})";
}
