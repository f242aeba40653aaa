using System.Collections.Concurrent;
using Barnabas.Client.Records;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class RetriedKeyTests(Cluster cluster)
{
    [Fact]
    public async Task A_record_from_a_retry_topic_waits_for_the_handler_of_its_key()
    {
        string topic = await cluster.NewTopicAsync();
        await using var producer = cluster.Kafka.CreateProducer<string, string>();
        foreach (string key in (string[])["a", "a", "b"])
        {
            await producer.SendAsync(new ProducerRecord<string, string>(topic, key, "0"));
        }

        TaskCompletionSource overtaken = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource otherRetried = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ConcurrentDictionary<long, bool> failed = [];
        ConcurrentQueue<long> finished = [];
        await using var service = new Instance(cluster.Kafka, cluster.NewName("group"));
        await service.StartAsync(
            Instance.Reading(topic) with { Concurrency = 2, RetryTopicDelays = [TimeSpan.Zero], DeadLetters = true },
            async (record, cancellation) =>
            {
                if (record.Offset == 1)
                {
                    overtaken.SetResult();
                    await otherRetried.Task.WaitAsync(cancellation);
                }
                else if (failed.TryAdd(record.Offset, true))
                {
                    await (record.Offset == 0 ? Task.CompletedTask : overtaken.Task).WaitAsync(cancellation);
                    throw new IOException("down");
                }

                finished.Enqueue(record.Offset);
                if (record.Offset == 2)
                {
                    otherRetried.SetResult();
                }
            });

        await Poll.UntilAsync("all records are handled", Cluster.Bound, () => finished.Count == 3);
        Assert.Equal([2L, 1, 0], finished);
    }
}
