using Barnabas.Storage.Context;
using Barnabas.Threading;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>The machine that a restore runs on.</summary>
internal sealed record RestoreContext(StorageContext Storage, Random Random)
{
    /// <summary>Gets what the operator must know before the restore ends.</summary>
    public Action<string> Tell { get; init; } = static _ => { };

    /// <summary>Gets the bytes that are done, and their total.</summary>
    public Action<long, long> OnProgress { get; init; } = static (_, _) => { };

    public TimeProvider Time => Storage.Time;

    public Threads Threads { get; init; } = Threads.System;

    public long NowMs => Storage.Now;
}
