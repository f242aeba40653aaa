using Barnabas.Memory;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Context;
using Barnabas.Storage.Producers;
using Barnabas.Threading;

namespace Barnabas.Storage.Tests;

public sealed class ProducerCeilingTests
{
    [Fact]
    public void Replaying_more_producers_than_fit_keeps_the_latest_and_the_open_transactions()
    {
        var counts = new ProducerCounts(new MemoryBudget(1 << 20, Threads.System, TimeProvider.System));
        var state = new ProducerStateManager(counts);
        using var builder = new RecordBatchBuilder();
        for (int id = 0; id < 10_000; id++)
        {
            builder.Reset(new RecordBatchOptions { BaseOffset = id, ProducerId = id, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = id == 0 });
            builder.Append(0, new byte[1], new byte[1]);
            state.Apply(builder.Build(), out _);
            Assert.True(state.Producers.Count <= counts.Ceiling + 1);
        }

        int idle = state.Producers.Count - 1;
        Assert.True(idle > counts.Ceiling / 2);
        Assert.Equal([0, .. Enumerable.Range(10_000 - idle, idle)], state.Producers.Keys.Select(static id => (int)id).Order());
        Assert.Equal(10_000, counts.Total + counts.Evicted);
    }
}
