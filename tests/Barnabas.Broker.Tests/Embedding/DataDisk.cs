using System.Reflection;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>Two disks of a node: one for the metadata log, and one for the partitions, which the test can fill by itself.</summary>
public class DataDisk : DispatchProxy
{
    private IDisk _metadata = null!;
    private IDisk _data = null!;

    internal static IDisk Create(out TestDisk data)
    {
        var memory = new MemoryDisk(TimeProvider.System);
        var both = Create<IDisk, DataDisk>();
        (((DataDisk)both)._metadata, ((DataDisk)both)._data) = (memory, data = new(memory));
        return both;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        bool isMetadata = args is [string path, ..] && path.Contains(QuorumSite.MetadataDirectory[1..], StringComparison.Ordinal);
        return targetMethod!.Invoke(isMetadata ? _metadata : _data, BindingFlags.DoNotWrapExceptions, null, args, null);
    }
}
