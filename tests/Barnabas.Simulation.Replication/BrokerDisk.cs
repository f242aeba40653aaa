using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;

namespace Barnabas.Simulation.Replication;

/// <summary>What a broker finds when it starts again: the files of its logs, and its checkpoints.</summary>
internal sealed class BrokerDisk(TimeProvider time)
{
    private long _slowUntilMs;
    private int _slowWriteMs;

    public const string LogDirectory = "/logs";

    public TestDisk Files { get; } = new(new MemoryDisk(time));

    /// <summary>How much of the metadata log it has.</summary>
    public int MetadataRead { get; set; }

    /// <summary>The last registration, if the broker has stopped properly since; otherwise -1.</summary>
    public long CleanEpoch { get; set; } = -1;

    /// <summary>By partition.</summary>
    public SortedDictionary<int, Checkpoint> Checkpoints { get; private init; } = [];

    /// <summary>Takes a snapshot of the volume, as a hypervisor does while the broker runs.</summary>
    public BrokerDisk Copy()
    {
        var copy = new BrokerDisk(time) { MetadataRead = MetadataRead, CleanEpoch = CleanEpoch, Checkpoints = new(Checkpoints) };
        foreach (string name in Files.DirectoryExists(LogDirectory) ? Files.Directories(LogDirectory) : [])
        {
            string directory = Path.Combine(LogDirectory, name);
            copy.Files.CreateDirectory(directory);
            foreach (string path in Files.Files(directory).Select(file => Path.Combine(directory, file)))
            {
                using var file = copy.Files.Open(path, create: true);
                file.Write(Files.ReadFile(path), 0);
            }
        }

        return copy;
    }

    /// <summary>Offsets of a partition that are written down from time to time.</summary>
    internal readonly record struct Checkpoint(long RecoveryPoint, long LogStart, long HighWatermark);

    /// <summary>Makes a follower's appends and the reading of the metadata take a while.</summary>
    public void BeSlow(int writeMs, long untilMs)
    {
        _slowWriteMs = writeMs;
        _slowUntilMs = untilMs;
    }

    /// <summary>How long a write takes that begins now.</summary>
    public long WriteMs(long nowMs) => Math.Clamp(_slowUntilMs - nowMs, 0, _slowWriteMs);
}
