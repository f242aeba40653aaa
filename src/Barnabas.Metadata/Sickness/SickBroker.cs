namespace Barnabas.Metadata.Sickness;

/// <summary>What is wrong with a broker that still runs. The numbers are sent between nodes.</summary>
internal enum Symptom : sbyte
{
    /// <summary>The controller misses its heartbeats.</summary>
    Silent = 0,
    SlowWrites = 1,
    SlowFlushes = 2,

    /// <summary>Its timers fire late.</summary>
    Starved = 3,

    /// <summary>It takes far longer than the other followers to copy records.</summary>
    SlowCopies = 4,
}

/// <summary>A broker that the cluster works around, with the latest evidence in milliseconds. Immutable.</summary>
internal sealed record SickBroker(int Id, long Epoch, Symptom Symptom, int DelayMs)
{
    /// <summary>Whether the symptom has gone, and only the <see cref="Probation"/> is left.</summary>
    public bool IsRecovering { get; init; }

    /// <summary>How much longer a recovering broker has to stay well. Null if that is unknown.</summary>
    public int? ProbationLeftMs { get; init; }

    /// <summary>The value of a metric's label.</summary>
    public string Label => Symptom switch
    {
        Symptom.Silent => "silent",
        Symptom.SlowWrites => "slow-writes",
        Symptom.SlowFlushes => "slow-flushes",
        Symptom.Starved => "starved",
        _ => "slow-copies",
    };

    /// <summary>A clause that follows the broker's name and a colon.</summary>
    public string Evidence => Symptom switch
    {
        Symptom.Silent => $"it sent no heartbeat for {Delay}",
        Symptom.SlowWrites => $"its disk took {Delay} for a write",
        Symptom.SlowFlushes => $"its disk took {Delay} for a flush",
        Symptom.Starved => $"its process waited {Delay} at a time for the CPU",
        _ => $"records waited {Delay} for it after the other replicas had them",
    };

    private string Delay => DelayMs < 2000 ? $"{DelayMs} ms" : $"{DelayMs / 1000} s";
}
