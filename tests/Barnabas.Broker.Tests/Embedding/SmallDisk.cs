using System.Reflection;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>A disk of a fixed size. Unlike on a <see cref="TestDisk"/>, what is deleted or truncated makes room.</summary>
public class SmallDisk : DispatchProxy
{
    private readonly MemoryDisk _memory = new(TimeProvider.System);
    private TestDisk _disk = null!;
    private long _size;

    internal static IDisk Create(long size)
    {
        var proxy = Create<IDisk, SmallDisk>();
        var small = (SmallDisk)proxy;
        (small._size, small._disk) = (size, new(small._memory) { OnWrite = small.CountRoom });
        return proxy;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        CountRoom();
        return targetMethod!.Name == nameof(IDisk.Space) ? (_size, _disk.Room) : targetMethod.Invoke(_disk, BindingFlags.DoNotWrapExceptions, null, args, null);
    }

    private void CountRoom() => _disk.Room = _size - _memory.BytesUsed;
}
