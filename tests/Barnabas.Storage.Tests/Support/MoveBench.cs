using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.Support;

/// <summary>A log, and the log directories a and b between which it moves.</summary>
public abstract class MoveBench : IDisposable
{
    private protected static readonly TopicPartition Partition = new("t.x-y", 3);
    private protected static readonly Guid TopicId = new("01234567-89ab-cdef-0123-456789abcdef");
    private protected static readonly LogConfig Config = new() { SegmentBytes = 400, IndexIntervalBytes = 0 };

    private protected TemporaryDirectory Root { get; } = new();

    private protected FakeTimeProvider Clock { get; } = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));

    private protected FaultyDisk Disk { get; } = new();

    public void Dispose()
    {
        Root.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static void CopyAll(PartitionLog original, PartitionLog copy)
    {
        (ErrorCode Error, int Bytes) step;
        do
        {
            step = LogCopy.Next(original, copy, 300);
            Assert.Equal(ErrorCode.None, step.Error);
        }
        while (step.Bytes > 0);
    }

    private protected static PartitionLog Fill(LogManager manager, int records, int epoch = 0)
    {
        PartitionLog log = manager.Get(Partition) ?? manager.GetOrCreate(Partition, TopicId, Config, manager.Directories[0]);
        for (int i = 0; i < records; i++)
        {
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(prefix: $"e{epoch}-{log.LogEndOffset}-"), epoch).ErrorCode);
        }

        log.UpdateHighWatermark(log.LogEndOffset);
        return log;
    }

    private protected static void RefuseIf(bool isFull)
    {
        if (isFull)
        {
            throw FaultyDisk.Full();
        }
    }

    private protected static LogDirectory Other(LogManager manager) => manager.Directories[1];

    /// <summary>Gives the log directories ids.</summary>
    private protected void Format()
    {
        foreach (string name in new[] { "a", "b" })
        {
            new MetaProperties("4L6g3nShT-eMCtK--X86sw", 1, Guid.NewGuid()).Write(Disk, Directory.CreateDirectory(Root.Combine(name)).FullName);
        }
    }

    private protected LogManager Open() => Open(background: static work => work());

    private protected LogManager Open(Action<Action> background) => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = [Root.Combine("a"), Root.Combine("b")],
        ConfigOf = static _ => Config,
        Context = new StorageContext(Clock, new Random(7)) { Disk = Disk, Background = background },
    });
}
