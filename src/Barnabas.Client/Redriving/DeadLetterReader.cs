using System.Runtime.CompilerServices;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Redriving;

/// <summary>Reads ranges of offsets, one partition after another. Stateless.</summary>
internal static class DeadLetterReader
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(50);

    /// <exception cref="KafkaTimeoutException">Nothing was read for <c>default.api.timeout.ms</c>.</exception>
    public static async IAsyncEnumerable<ConsumerRecord<byte[]?, byte[]?>> ReadAsync(
        ConsumerOptions options, IEnumerable<(TopicPartition Partition, long Start, long End)> ranges, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using KafkaConsumer<byte[]?, byte[]?> consumer = new(options);
        foreach (var (partition, start, end) in ranges.Where(static range => range.Start < range.End))
        {
            consumer.Assign([partition]);
            consumer.Seek(partition, start);
            long progressed = options.Time.GetTimestamp();

            // The position also passes transaction markers and aborted records, which no poll returns.
            for (long position = start; position < end;)
            {
                foreach (var record in await consumer.PollAsync(PollTimeout, cancellation).ConfigureAwait(false))
                {
                    if (record.Offset < end)
                    {
                        yield return record;
                    }
                }

                long next = await consumer.PositionAsync(partition, cancellation).ConfigureAwait(false);
                if (next > position)
                {
                    (position, progressed) = (next, options.Time.GetTimestamp());
                }
                else if (options.Time.GetElapsedTime(progressed).TotalMilliseconds > options.DefaultApiTimeoutMs)
                {
                    throw new KafkaTimeoutException($"Offset {position} of {partition} could not be read within {options.DefaultApiTimeoutMs} ms.");
                }
            }
        }
    }
}
