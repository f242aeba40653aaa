using Barnabas.Storage.Disk;
using Barnabas.ZooKeeper.Ensemble;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.ZooKeeper.Serving;

/// <summary>The options of a <see cref="ZooKeeperServer"/>. Immutable.</summary>
/// <param name="DataDirectory">dataDir</param>
internal sealed record ZooKeeperServerOptions(string DataDirectory)
{
    /// <summary>dataLogDir</summary>
    public string LogDirectory { get => field ?? DataDirectory; init; }

    public ServingOptions Serving { get; init; } = new();

    public EnsembleOptions Ensemble { get; init; } = new();

    /// <summary>snapCount: the maximum number of records between two snapshots.</summary>
    public int SnapshotRecords { get; init; } = 100_000;

    /// <summary>znode.container.checkIntervalMs</summary>
    public int SweepIntervalMs { get; init; } = 60_000;

    public IDisk Disk { get; init; } = FileDisk.Instance;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Only for simulations, because it makes the passwords of sessions predictable.</summary>
    public Random? Random { get; init; }

    public ILogger Logger { get; init; } = NullLogger.Instance;
}
