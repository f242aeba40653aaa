namespace Barnabas.Simulation.Replication;

/// <summary>What a run may have on top of the usual <see cref="Faults"/>. Each seed draws about half of these, every third has sick brokers, and another third has slow flushes, unless <c>--situations</c> names them.</summary>
[Flags]
internal enum Situations
{
    None = 0,

    /// <summary>Leaders are replaced before they write: see <see cref="Elections"/>.</summary>
    IdleLeaders = 1,

    /// <summary>Two processes have one broker id: see <see cref="Replacements"/>.</summary>
    ReplacedProcesses = 2,

    /// <summary>Each partition also has transactional producers and a read_committed consumer.</summary>
    Transactions = 4,

    /// <summary>Records have keys, and each broker compacts its logs on its own schedule.</summary>
    Compaction = 8,

    /// <summary>Disks are full for a while: see <see cref="FullDisks"/>.</summary>
    FullDisks = 16,

    /// <summary>Closed segments are flushed late, and a loss of power cuts a log file at any byte, so that recovery has to repair the log.</summary>
    TornWrites = 32,

    /// <summary>Consumers and followers ask for a minimum of bytes.</summary>
    FetchMinimums = 64,

    /// <summary>With <see cref="Compaction"/>, keys are deleted, and tombstones and markers expire after a second.</summary>
    ExpiringTombstones = 128,

    /// <summary>Brokers are slow or stalled, and the cluster bypasses them: see <see cref="Sicknesses"/>.</summary>
    SickBrokers = 256,

    /// <summary>Every record is flushed, and flushes are slow or hang: see <see cref="Replication.SlowFlushes"/>.</summary>
    SlowFlushes = 512,

    All = SlowFlushes | IdleLeaders | ReplacedProcesses | Transactions | Compaction | FullDisks | TornWrites | FetchMinimums | ExpiringTombstones | SickBrokers,
}
