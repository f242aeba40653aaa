namespace Barnabas.Simulation.Nodes;

/// <summary>What a seed turns on. Leaving some out matters as much: one kind of fault can keep a run from ever reaching the state in which another does harm.</summary>
[Flags]
internal enum Features : long
{
    None = 0,

    /// <summary>The log cleaner runs, on short segments.</summary>
    Compaction = 1 << 0,

    /// <summary>A topic loses its oldest records by age, by size and by DeleteRecords.</summary>
    Retention = 1 << 1,

    Transactions = 1 << 2,

    /// <summary>The cluster has transaction.version 0, like one that was upgraded from Kafka 3.</summary>
    OldTransactions = 1 << 3,

    /// <summary>A group with the protocol of KIP-848.</summary>
    ConsumerGroups = 1 << 4,

    ClassicGroups = 1 << 5,

    /// <summary>The members of both protocols share one group, which is converted back and forth.</summary>
    MixedGroups = 1 << 6,

    /// <summary>Each broker has two log directories, each on a disk of its own.</summary>
    SeveralDirectories = 1 << 7,

    SeparateMetadataDisk = 1 << 8,
    BrokerMoves = 1 << 9,
    DirectoryMoves = 1 << 10,

    /// <summary>A topic is deleted and created again while it gets records.</summary>
    RecreatedTopics = 1 << 11,

    SettingChanges = 1 << 12,

    /// <summary>A topic allows unclean elections, so its replicas truncate committed records.</summary>
    UncleanElections = 1 << 13,

    /// <summary>Brokers are fenced within seconds, so leaders change, and change back, within one fault.</summary>
    ShortTimeouts = 1 << 14,

    /// <summary>See <see cref="Settings.OnlyCrashingNode"/>.</summary>
    UnflushedRecords = 1 << 15,

    /// <summary>Processes are killed, and machines lose their power.</summary>
    Crashes = 1 << 16,

    Pauses = 1 << 17,
    CutLinks = 1 << 18,
    FullDisks = 1 << 19,

    /// <summary>The wall clock of a machine is set forward or back.</summary>
    ClockJumps = 1 << 20,

    /// <summary>See <see cref="Settings.HasPlainBroker"/>.</summary>
    DuplicateProcesses = 1 << 21,

    /// <summary>The second log directory fails every write, until it is repaired and its broker is restarted.</summary>
    FailedDisks = 1 << 22,

    /// <summary>The metadata log loses its old segments at once, so a node that was away needs a snapshot.</summary>
    ShortMetadataLog = 1 << 23,

    /// <summary>A producer with sequence numbers repeats each batch until it is acknowledged.</summary>
    IdempotentWrites = 1 << 24,

    /// <summary>Moves between directories are throttled, so that faults hit them.</summary>
    SlowMoves = 1 << 25,

    /// <summary>A transactional id expires after two idle seconds.</summary>
    ExpiringIds = 1 << 26,

    /// <summary>Schemas are registered, deleted and read through all nodes.</summary>
    SchemaRegistry = 1 << 27,

    /// <summary>For a while each sync on a disk takes up to two seconds.</summary>
    SlowSyncs = 1 << 28,

    /// <summary>One sync fails, and what it should have written may be lost.</summary>
    FailedSyncs = 1 << 29,

    /// <summary>A full disk gets room only from what its broker frees.</summary>
    LastingFullDisks = 1 << 30,

    /// <summary>A topic has tombstones, which expire within seconds.</summary>
    ExpiringTombstones = 1L << 31,

    /// <summary>Records are not flushed, and any process may be killed, also all at once. No machine loses its power.</summary>
    KillsWithoutFlush = 1L << 32,

    /// <summary>Followers and share consumers ask for a minimum of bytes, and so do the readers of transactions.</summary>
    FetchMinimums = 1L << 33,

    /// <summary>A write to a log directory does not return for longer than <c>log.dir.failure.timeout.ms</c>.</summary>
    HungDisks = 1L << 34,

    /// <summary>The broker that may lose records stops cleanly, and starts without some directories of partitions.</summary>
    LostFolders = 1L << 35,

    /// <summary>Followers fetch so little at a time that every absence leaves a backlog for the catch-up fetcher.</summary>
    SmallFetches = 1L << 36,

    /// <summary>Small flushes go through a journal, even those of one log. Its files are so small that they are reused.</summary>
    Journal = 1L << 37,

    All = (1L << 38) - 1,
}
