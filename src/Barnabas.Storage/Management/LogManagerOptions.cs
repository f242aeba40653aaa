using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;

namespace Barnabas.Storage.Management;

/// <summary>The settings of a <see cref="LogManager"/>, with Kafka's names and defaults. Immutable.</summary>
internal sealed record LogManagerOptions
{
    /// <summary><c>log.dirs</c></summary>
    public required IReadOnlyList<string> LogDirectories { get; init; }

    public required StorageContext Context { get; init; }

    /// <summary>Returns the settings of a topic when its logs are loaded.</summary>
    public Func<string, LogConfig> ConfigOf { get; init; } = static _ => LogConfig.Default;

    /// <summary><c>num.recovery.threads.per.data.dir</c></summary>
    public int RecoveryThreadsPerDirectory { get; init; } = 2;

    /// <summary><c>log.initial.task.delay.ms</c>: how long after the start retention, checkpoints and the expiry of producers first run.</summary>
    public long InitialTaskDelayMs { get; init; } = 30_000;

    /// <summary><c>log.retention.check.interval.ms</c></summary>
    public long RetentionCheckIntervalMs { get; init; } = 300_000;

    /// <summary><c>log.flush.offset.checkpoint.interval.ms</c></summary>
    public long RecoveryCheckpointIntervalMs { get; init; } = 60_000;

    /// <summary><c>log.flush.start.offset.checkpoint.interval.ms</c></summary>
    public long StartOffsetCheckpointIntervalMs { get; init; } = 60_000;

    /// <summary><c>producer.id.expiration.check.interval.ms</c></summary>
    public long ProducerExpirationCheckIntervalMs { get; init; } = 600_000;

    /// <summary>Whether the whole node must delete nothing by itself. Called from any thread.</summary>
    internal Func<bool> IsCleanupPaused { get; init; } = static () => false;

    /// <summary>Holds the <see cref="Management.RememberedEnds"/>.</summary>
    internal Disk.IHostMemory? HostMemory { get; init; }

    /// <summary>Called once for each log directory that fails. Its logs are not served after that.</summary>
    public Action<Directories.LogDirectory> OnDirectoryFailure { get; init; } = static _ => { };
}
