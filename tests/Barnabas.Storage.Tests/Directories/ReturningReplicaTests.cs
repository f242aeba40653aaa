using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Directories;

/// <summary>A replica is moved to another broker and back, and its new log is in another log directory than the old one.</summary>
public sealed class ReturningReplicaTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Power_cut_does_not_bring_the_old_log_back(bool isKilledInBetween)
    {
        for (int seed = 0; seed < 20; seed++)
        {
            using var broker = new WindowsFixture(seed);
            broker.Create(Partition.Topic, WindowsFixture.FirstId, prefix: "old");
            Assert.Equal(ErrorCode.None, broker.Manager.Delete(Partition));
            if (isKilledInBetween)
            {
                broker.Kill();
            }

            PartitionLog log = broker.Manager.GetOrCreate(Partition, WindowsFixture.FirstId, LogConfig.Default, broker.Manager.Directories[1]);
            log.Add(Batch.Of(prefix: "new"));
            Assert.Equal(ErrorCode.None, log.Flush());

            broker.Crash();

            Assert.Equal(["new0"], WindowsFixture.ValuesOf(broker.Manager.Get(Partition)!));
        }
    }
}
