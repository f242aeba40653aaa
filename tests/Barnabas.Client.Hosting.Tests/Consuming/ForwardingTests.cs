using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>
/// A handler forwards its records with <c>Send</c>, and never flushes. The tests use up the loans of threads, which all producers share.
/// </summary>
[Collection<Alone>]
public sealed class ForwardingTests(Cluster cluster)
{
    /// <summary>The largest concurrency exceeds the number of threads that <c>Send</c> may block.</summary>
    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(ThreadLoan.MaxThreads + 40, false)]
    public async Task Service_stops_and_commits_nothing_if_its_output_is_missing(int concurrency, bool hasCallback)
    {
        string input = await cluster.NewTopicAsync(concurrency);
        string output = await cluster.NewTopicAsync();
        string group = cluster.NewName("group");
        await using var producer = cluster.Kafka.CreateProducer<string, string>();
        await Task.WhenAll(Enumerable.Range(0, concurrency).Select(partition => producer.SendAsync(new(input, partition, null, "k", "v"))));
        await using var forwarder = cluster.Kafka.CreateProducer<string, string>(new ProducerOptions { MaxBlockMs = 1500 });
        await using var service = new Instance(cluster.Kafka, group);
        int returned = 0;

        await service.StartAsync(Instance.Reading(input) with { Concurrency = concurrency }, (record, _) =>
        {
            // The cluster would create a missing topic, but not a missing partition.
            forwarder.Send(new(output, 1, null, record.Key, record.Value), hasCallback ? Ignore : null);
            Interlocked.Increment(ref returned);
            return Task.CompletedTask;
        });

        Exception failure = await Assert.ThrowsAnyAsync<Exception>(() => service.Ended);
        Assert.Contains($"Partition 1 of {output} is not in the metadata", failure.ToString());
        Assert.True(returned == 0 || concurrency > ThreadLoan.MaxThreads, $"{returned} sends have returned");
        Assert.Equal(0, await cluster.Kafka.CommittedAsync(group, input) ?? 0);
    }

    [Fact]
    public async Task Service_stops_and_commits_nothing_if_the_broker_refuses_its_output()
    {
        string input = await cluster.NewTopicAsync(), output = cluster.NewName("small"), group = cluster.NewName("group");
        await cluster.Kafka.CreateTopicAsync(output, 1, ("max.message.bytes", "1000"));
        await using var forwarder = cluster.Kafka.CreateProducer<string, string>();
        await forwarder.SendAsync(new(input, "k", new string('x', 2000)));
        await using var service = new Instance(cluster.Kafka, group);

        await service.StartAsync(Instance.Reading(input), (record, _) =>
        {
            forwarder.Send(new(output, record.Key, record.Value));
            return Task.CompletedTask;
        });

        Exception failure = await Assert.ThrowsAnyAsync<Exception>(() => service.Ended);
        Assert.Equal(ErrorCode.MessageTooLarge, Assert.IsAssignableFrom<KafkaException>(failure.GetBaseException()).Code);
        Assert.Equal(0, await cluster.Kafka.CommittedAsync(group, input) ?? 0);
    }

    /// <summary>The same path keeps a pool of a fixed size from having all its threads blocked.</summary>
    [Fact]
    public async Task Handler_that_may_block_no_thread_returns_and_its_service_still_commits_nothing()
    {
        string input = await cluster.NewTopicAsync();
        string group = cluster.NewName("group");
        await using var forwarder = cluster.Kafka.CreateProducer<string, string>(new ProducerOptions { MaxBlockMs = 1500 });
        await forwarder.SendAsync(new(input, "k", "v"));
        await using var service = new Instance(cluster.Kafka, group);
        bool hasReturned = false;
        List<ThreadLoan> loans = await Task.Run(static () => Enumerable.Range(0, ThreadLoan.MaxThreads).Select(static _ => new ThreadLoan()).ToList());
        try
        {
            await service.StartAsync(Instance.Reading(input), (record, cancellation) => Task.Run(
                () =>
                {
                    forwarder.Send(new(input, 9, null, record.Key, record.Value));
                    hasReturned = true;
                },
                cancellation));

            Exception failure = await Assert.ThrowsAnyAsync<Exception>(() => service.Ended);
            Assert.Contains($"Partition 9 of {input} is not in the metadata", failure.ToString());
        }
        finally
        {
            loans.ForEach(static loan => loan.Dispose());
        }

        Assert.True(hasReturned);
        Assert.Equal(0, await cluster.Kafka.CommittedAsync(group, input) ?? 0);
    }

    private static void Ignore(RecordMetadata metadata, KafkaException? error)
    {
        // A callback that only logs cannot keep the service from committing.
    }
}
