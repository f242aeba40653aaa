using Barnabas.Broker.Elections;
using Barnabas.Metadata.Control.Recovery;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Epochs;

namespace Barnabas.Broker.Tests.Elections;

public sealed class EpochSearchTests
{
    [Fact]
    public void The_latest_epochs_with_records_are_found_in_a_few_requests()
    {
        var random = new Random(1);
        for (int round = 0; round < 2000; round++)
        {
            var cache = new LeaderEpochCache(FileDisk.Instance, "unused");
            List<(int, long)> written = [];
            long start = random.Next(2) * 100;
            long end = start;
            int epoch = random.Next(2) * random.Next(1000);
            for (int left = random.Next(14); left > 0; left--)
            {
                cache.Assign(epoch, end);
                if (random.Next(4) is > 0 and var records)
                {
                    written.Add((epoch, end));
                    end += records;
                }

                epoch += random.Next(1, 4);
            }

            var search = new EpochSearch(end, epoch);
            for (int requests = 1; search.Next is { } asked; requests++)
            {
                Assert.InRange(requests, 1, 20);
                if (cache.EndOffsetOf(asked, end) is { Epoch: >= 0 } found)
                {
                    search.OnEpochEnd(found.Epoch, found.EndOffset, start);
                }
                else
                {
                    search.OnUnknownEpoch();
                }
            }

            Assert.Equal(written.TakeLast(ReplicaLog.MaxEpochs), search.Log.Epochs);
        }
    }
}
