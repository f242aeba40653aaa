using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Context;
using Barnabas.Storage.Producers;
using Barnabas.Threading;

namespace Barnabas.Storage.Tests;

public sealed class ProducerCeilingTests
{
    private readonly ProducerCounts _counts = new(new MemoryBudget(1 << 20, Threads.System, TimeProvider.System));

    private long MaxTotal => (_counts.Ceiling * 3 / 2) + 1;

    [Fact]
    public void Replaying_more_producers_than_fit_keeps_the_latest_and_the_open_transactions()
    {
        ProducerStateManager state = Replay(10_000, msApart: 0);

        int idle = state.Producers.Count - 1;
        Assert.True(idle > _counts.Ceiling / 2);
        Assert.Equal([0, .. Enumerable.Range(10_000 - idle, idle)], state.Producers.Keys.Select(static id => (int)id).Order());
        Assert.Equal(10_000, _counts.Total + _counts.Evicted);
    }

    [Fact]
    public void A_log_keeps_its_active_producers_although_others_have_filled_the_ceiling()
    {
        Replay((int)_counts.Ceiling, msApart: 60_000);

        Assert.InRange(Replay(800, msApart: 60_000).Producers.Count, 15, 300);
        Assert.Equal(500, Replay(500, msApart: 100).Producers.Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10_000)]
    public void Unverified_transactions_are_counted_and_evicted_without_letting_their_records_in(int epochs)
    {
        const int Verified = 20_000;
        var state = new ProducerStateManager(_counts);
        state.Admissions.Admit(Verified, state.AskForTransaction(Verified, 0, 0, now: 0)!.Value);
        long first = state.AskForTransaction(0, 0, 0, now: 0)!.Value;
        for (int i = 1; i < 10_000; i++)
        {
            state.AskForTransaction(i / epochs, (short)(i % epochs), 0, now: i);
            Assert.InRange(_counts.Total, 1, MaxTotal);
        }

        Assert.False(state.Admissions.Admit(0, first));
        Assert.Equal(ErrorCode.InvalidTxnState, state.Admissions.Check(0, 0, 0, isKnown: false).Error);
        Assert.Equal(ErrorCode.None, state.Admissions.Check(Verified, 0, 0, isKnown: false).Error);
        state.Expire(now: 20_000, expirationMs: 1);
        Assert.Equal(0, _counts.Total);
    }

    /// <summary>The first producer leaves a transaction open.</summary>
    private ProducerStateManager Replay(int producers, long msApart)
    {
        var state = new ProducerStateManager(_counts);
        using var builder = new RecordBatchBuilder();
        for (int id = 0; id < producers; id++)
        {
            builder.Reset(new RecordBatchOptions { BaseOffset = id, ProducerId = id, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = id == 0 });
            builder.Append(id * msApart, new byte[1], new byte[1]);
            state.Apply(builder.Build(), out _);
            Assert.InRange(_counts.Total, 1, MaxTotal);
        }

        return state;
    }
}
