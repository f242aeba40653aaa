using Barnabas.Client.Consuming;
using Barnabas.Protocol.Apis;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>A consumer that has caught up, so that the broker holds its fetch. No time passes after that.</summary>
public sealed class HeldFetchTests : ScriptedConsumers
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task End_offsets_do_not_wait_for_the_fetch()
    {
        await using var consumer = await CaughtUpAsync();

        Assert.Equal(2, (await consumer.EndOffsetsAsync([T0], Cancellation).WaitAsync(Bound, Cancellation))[T0]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_poll_after_a_seek_does_not_wait_for_the_fetch(bool toBeginning)
    {
        await using var consumer = await CaughtUpAsync();
        for (int i = 0; i < 3; i++)
        {
            if (toBeginning)
            {
                consumer.SeekToBeginning([T0]);
            }
            else
            {
                consumer.Seek(T0, 0);
            }

            var records = await consumer.PollAsync(LongPoll, Cancellation).AsTask().WaitAsync(Bound, Cancellation);
            Assert.Equal(["a", "b"], records.Select(static record => record.Value));
        }
    }

    private async Task<KafkaConsumer<string?, string?>> CaughtUpAsync()
    {
        Write(Partition, "a", "b");
        Cluster.Next(ApiKey.Fetch, FakeReply.Default);
        Cluster.Next(ApiKey.Fetch, FakeReply.Never);
        var consumer = Reader();
        await ReadAsync(consumer, 2);
        await Time.RunAsync(Cluster.AskedAsync(ApiKey.Fetch, 2));
        return consumer;
    }
}
