namespace Barnabas.Coordination.Groups;

/// <summary>The kinds of timers of a group shard.</summary>
internal static class GroupTimer
{
    /// <summary>The end of a classic member's session (<c>session.timeout.ms</c>), by group and member.</summary>
    public const int ClassicSession = 1;

    /// <summary>The time limit for joining with a newly assigned member id, by group and member.</summary>
    public const int ClassicPendingMember = 2;

    /// <summary>The end of a classic group's join phase, after the initial delay or the rebalance timeout, by group.</summary>
    public const int ClassicJoin = 3;

    /// <summary>The time limit for joined members to fetch their assignment, by group.</summary>
    public const int ClassicSync = 4;

    /// <summary>The end of a consumer group member's session, by group and member.</summary>
    public const int ConsumerSession = 5;

    /// <summary>The time limit for a member to give up partitions (<c>max.poll.interval.ms</c>), by group and member.</summary>
    public const int ConsumerRevocation = 6;

    /// <summary>The time limit for a classic member's join within a consumer group, by group and member.</summary>
    public const int ConsumerJoin = 7;

    /// <summary>The time limit for a classic member's sync within a consumer group, by group and member.</summary>
    public const int ConsumerSync = 8;

    /// <summary>The next search for expired offsets and groups.</summary>
    public const int Expiry = 9;

    /// <summary>The end of a Streams group member's session, by group and member.</summary>
    internal const int StreamsSession = 10;

    /// <summary>The time limit for a member of a Streams group to give up tasks, by group and member.</summary>
    internal const int StreamsRevocation = 11;

    /// <summary>The end of a share group member's session, by group and member.</summary>
    internal const int ShareSession = 20;

    /// <summary>The removal of a deleted topic from a share group's record, by group and topic id.</summary>
    internal const int ShareTopicDeleted = 21;
}
