using System.Collections.Concurrent;

namespace Barnabas.Simulation.Services;

/// <summary>The rule: each group handles each record, moves it to its dead letters, or warns of a skip that it could not avoid.</summary>
internal sealed class Ledger
{
    private readonly ConcurrentDictionary<string, Entry> _entries = [];
    private readonly ConcurrentQueue<(string Group, string Partition, long First, long Count)> _skips = [];

    public int Count => _entries.Count;

    public Entry this[string value] => _entries[value];

    public static string[] GroupsOf(string topic) => topic switch
    {
        "jobs" => ["workers"],
        "mails" => ["mailers"],
        _ => ["billing", "archive", "export"],
    };

    public Entry Add(string topic, Behaviour behaviour)
    {
        var entry = new Entry($"record {Count}", topic, behaviour);
        _entries[entry.Value] = entry;
        return entry;
    }

    public void OnSkipped(string group, string partition, long first, long count) => _skips.Enqueue((group, partition, first, count));

    /// <summary>Describes the records that are not accounted for; null if there are none.</summary>
    public string? Missing()
    {
        string[] open =
        [
            .. from entry in _entries.Values
               from name in GroupsOf(entry.Topic)
               where !entry.IsOutOfReach && !entry.SettledBy.ContainsKey(name) && !IsExcused(entry, name)
               select $"{entry} in {name}",
        ];
        return open is [] ? null : $"{open.Length} records are not accounted for, such as {open[0]}";
    }

    /// <summary>Only the services without dead letters may give up a record that still exists.</summary>
    private static bool MayGiveUp(Entry entry, string group) => group switch
    {
        "mailers" => entry.Behaviour != Behaviour.NeedsDatabase,
        "export" => entry.Behaviour is Behaviour.Fails or Behaviour.FailsOnce,
        _ => false,
    };

    private bool IsExcused(Entry entry, string group) => (entry.HasExpired || MayGiveUp(entry, group)) && _skips.Any(
        skip => skip.Group == group && skip.Partition == entry.Place.Partition
            && entry.Place.Offset >= skip.First && entry.Place.Offset < skip.First + skip.Count);
}
