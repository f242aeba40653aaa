namespace Barnabas.Simulation.Mirrors;

/// <summary>A deliberate mistake, which the simulation must find. Each takes away something that the commands rely on.</summary>
internal enum Mistake
{
    None,

    /// <summary>A new connection goes unnoticed.</summary>
    SameConnection,

    /// <summary>Fetches are not fenced by the leader's epoch.</summary>
    NoLeaderEpoch,

    /// <summary>A restored cluster and a recreated topic have their old ids.</summary>
    SameIds,

    /// <summary>Aborted batches are copied.</summary>
    NoAbortedList,

    /// <summary>The ends are older than the groups' offsets.</summary>
    EndsBeforeGroups,

    /// <summary>An append does not check where the log ends.</summary>
    NoExpectedEnd,

    /// <summary>No hold is recorded, so a kill lifts it.</summary>
    ForgottenHolds,

    /// <summary>The source seems to keep tombstones for ever.</summary>
    EternalTombstones,

    /// <summary>The saved records do not reach the disk.</summary>
    NoSync,

    /// <summary>The comparison's result is not recorded.</summary>
    ForgottenDifferences,

    /// <summary>The group offsets are said to be as current as the records.</summary>
    NoOffsetsAge,

    /// <summary>The comparison does not see the destination's retention.</summary>
    NoRetention,

    /// <summary>The comparison does not see the destination's replicas.</summary>
    NoReplicas,

    /// <summary>The comparison does not see that a group is further in the destination.</summary>
    NoTrials,
}
