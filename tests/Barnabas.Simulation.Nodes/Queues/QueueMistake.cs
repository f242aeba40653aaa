namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>Bugs that can be built into the brokers' share groups, to see that the simulation notices them.</summary>
internal enum QueueMistake
{
    None,

    /// <summary>Renewing a lock releases the record.</summary>
    ReleasesOnRenew,

    /// <summary>The share coordinator confirms writes from other brokers, but stores only their start offsets.</summary>
    ForgetsBatches,

    /// <summary>A leader that loads its state takes the holes between the stored ranges for finished records.</summary>
    SkipsHoles,

    /// <summary>A fetch reports one delivery too many.</summary>
    CountsTwice,

    /// <summary>Every fetch is <c>batch_optimized</c>.</summary>
    IgnoresAcquireMode,

    /// <summary>Groups read uncommitted records, whatever their isolation level.</summary>
    IgnoresIsolation,

    /// <summary>Rejected records are archived without a dead letter.</summary>
    DropsDeadLetters,

    /// <summary>The first release rejects a record.</summary>
    RejectsOnRelease,

    /// <summary>The share coordinator tells other brokers in its summaries that no record is finished.</summary>
    ForgetsProgress,

    /// <summary>A group without dead letters archives rejected records without reporting them.</summary>
    DropsSilently,

    /// <summary>A group without a delivery limit gives a record up after five deliveries.</summary>
    GivesUpByDefault,
}
