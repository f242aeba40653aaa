using System.Reflection;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.LogDirs;

/// <summary>The disks of a node. That of <see cref="Cold"/> can be frozen as by <c>fsfreeze</c>: every change waits, and reads go on.</summary>
public class FreezableDisk : DispatchProxy
{
    public const string Warm = "/warm";
    public const string Cold = "/cold";

    private static readonly string[] Changes =
    [
        nameof(IDisk.DeleteFile), nameof(IDisk.MoveFile), nameof(IDisk.CreateDirectory), nameof(IDisk.MoveDirectory), nameof(IDisk.DeleteDirectory),
        nameof(IDisk.SetLastModified),
    ];

    private readonly MemoryDisk _memory = new(TimeProvider.System);
    private readonly TestDisk _cold;
    private volatile Task _thawed = Task.CompletedTask;
    private TaskCompletionSource _thaw = new();

    public FreezableDisk() => _cold = new TestDisk(_memory) { OnWrite = () => _thawed.Wait() };

    internal IDisk Disk => (IDisk)this;

    /// <summary>The disk of <see cref="Cold"/>, whose reads can be stalled too.</summary>
    internal TestDisk ColdDisk => _cold;

    internal static FreezableDisk Create() => (FreezableDisk)Create<IDisk, FreezableDisk>();

    internal void Freeze()
    {
        _thaw = new TaskCompletionSource();
        _thawed = _thaw.Task;
    }

    /// <summary>Makes only the syncs of files wait.</summary>
    internal void HoldSyncs() => _cold.OnFlush = _thaw.Task.Wait;

    internal void Thaw()
    {
        _thaw.TrySetResult();
        _cold.Resume();
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        bool isCold = args is [string path, ..] && path.Contains(Cold[1..], StringComparison.Ordinal);
        if (isCold && (Changes.Contains(targetMethod!.Name) || args is [_, true]))
        {
            _thawed.Wait();
        }

        return targetMethod!.Invoke(isCold ? _cold : _memory, BindingFlags.DoNotWrapExceptions, null, args, null);
    }
}
