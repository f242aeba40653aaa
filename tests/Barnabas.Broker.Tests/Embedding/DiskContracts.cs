using Barnabas.Simulation.Nodes;
using Barnabas.Simulation.Nodes.Disks;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>The disks of embedded and simulated brokers under the contracts of the real one.</summary>
public static class DiskContracts
{
    public sealed class MemoryDiskTests() : DiskContract(new MemoryDisk(TimeProvider.System));

    public sealed class TestDiskTests() : RealDiskContract(new TestDisk(FileDisk.Instance));

    public sealed class ProcessDiskTests() : RealDiskContract(HealthyProcessDisk());

    private static ProcessDisk HealthyProcessDisk()
    {
        var process = new Process(new World(new Trace(log: null)), 1, "node1", new Random(1));
        return new(FileDisk.Instance, process, new DiskFaults(static change => Assert.Fail(change)), static (_, path) => Assert.Fail($"{path} could not be synced."));
    }
}
