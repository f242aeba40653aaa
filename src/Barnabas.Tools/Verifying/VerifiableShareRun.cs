using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Errors;
using Barnabas.Client.Sharing;

namespace Barnabas.Tools.Verifying;

/// <summary>One run of the verifiable share consumer. It prints each poll, and later each partition's acknowledgements. Owned by the tool.</summary>
/// <param name="events">The output.</param>
/// <param name="max">The number of confirmed acknowledgements after which to stop, or -1.</param>
/// <param name="pattern">How to settle records, by their offsets. If it is empty, all are accepted.</param>
/// <param name="isSynchronous">Whether to wait for the acknowledgements before the next poll.</param>
/// <param name="isVerbose">Whether to print each record.</param>
internal sealed class VerifiableShareRun(EventLines events, long max, Acknowledgement[] pattern, bool isSynchronous, bool isVerbose)
{
    private static readonly TimeSpan MaxPoll = TimeSpan.FromSeconds(1);

    private long _acknowledged;

    public async Task RunAsync(ShareConsumerOptions options, string topic, CancellationToken cancellation)
    {
        var consumer = new KafkaShareConsumer<string?, string?>(options);
        bool isStopped = false;
        try
        {
            consumer.Subscribe([topic]);
            isStopped = await ReadAsync(consumer, cancellation).ConfigureAwait(false);
        }
        finally
        {
            await consumer.DisposeAsync().ConfigureAwait(false);
            events.Write("shutdown_complete");
        }

        if (!isStopped)
        {
            // Kafka's tool prints this whenever its process exits.
            events.Write("shutdown_requested");
        }
    }

    /// <summary>Returns true if it was stopped, false if it reached the limit.</summary>
    private async Task<bool> ReadAsync(KafkaShareConsumer<string?, string?> consumer, CancellationToken cancellation)
    {
        List<Step> renewed = [];
        Task previous = Task.CompletedTask;
        while (max < 0 || Volatile.Read(ref _acknowledged) < max)
        {
            List<Step> steps;
            try
            {
                // Java's consumer returns a renewed record again, so it is reported again.
                steps = renewed.Count > 0 ? renewed : [.. (await consumer.PollAsync(MaxPoll, cancellation).ConfigureAwait(false)).Select(FirstStep)];
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                events.Write("shutdown_requested");
                await previous.ConfigureAwait(false);
                return true;
            }

            await previous.ConfigureAwait(false);
            if (steps.Count == 0)
            {
                continue;
            }

            var partitions = steps.OrderBy(static step => step.Offset).ToLookup(static step => step.Delivery.Record.TopicPartition);
            ReportConsumed(partitions);
            long started = _acknowledged + steps.Count;
            var acknowledging = AcknowledgeAsync(partitions);
            bool mustWait = isSynchronous || (max >= 0 && started >= max) || steps.Exists(static step => step.Type == Acknowledgement.Renew);
            (previous, renewed) = (acknowledging, mustWait ? await acknowledging.ConfigureAwait(false) : []);
        }

        await previous.ConfigureAwait(false);
        return false;
    }

    private Step FirstStep(Delivery<string?, string?> delivery) => StepOf(delivery, delivery.Record.Offset);

    private Step StepOf(Delivery<string?, string?> delivery, long position) =>
        new(delivery, position, pattern is [] ? Acknowledgement.Accept : pattern[position % pattern.Length]);

    /// <summary>Sends the acknowledgements and prints their outcomes. Returns the next steps of the records whose locks were renewed.</summary>
    private async Task<List<Step>> AcknowledgeAsync(ILookup<TopicPartition, Step> partitions)
    {
        List<Step> renewed = [];
        foreach (var sent in partitions.Select(static steps => steps.Select(static step => (Step: step, Outcome: SendAsync(step))).ToList()).ToList())
        {
            // The acknowledgements of one poll may travel in several requests, of which only some fail.
            string?[] errors = await Task.WhenAll(sent.Select(static one => one.Outcome)).ConfigureAwait(false);
            foreach (var outcome in sent.Zip(errors).GroupBy(static pair => pair.Second, static pair => pair.First.Step))
            {
                ReportAcknowledged([.. outcome], outcome.Key);
                if (outcome.Key is null)
                {
                    Interlocked.Add(ref _acknowledged, outcome.Count());
                    renewed.AddRange(outcome.Where(static step => step.Type == Acknowledgement.Renew).Select(step => StepOf(step.Delivery, step.Position + 1)));
                }
            }
        }

        return renewed;
    }

    /// <summary>Returns why the acknowledgement failed, or null.</summary>
    private static async Task<string?> SendAsync(Step step)
    {
        try
        {
            await (step.Type switch
            {
                Acknowledgement.Accept => step.Delivery.AcceptAsync(),
                Acknowledgement.Release => step.Delivery.ReleaseAsync(),
                Acknowledgement.Reject => step.Delivery.RejectAsync(),
                _ => step.Delivery.RenewAsync(),
            }).ConfigureAwait(false);
            return null;
        }
        catch (KafkaException e)
        {
            return e.Message;
        }
    }

    private void ReportConsumed(ILookup<TopicPartition, Step> partitions)
    {
        foreach (var record in isVerbose ? partitions.SelectMany(static steps => steps).Select(static step => step.Delivery.Record) : [])
        {
            events.WriteRecord(record);
        }

        events.Write("records_consumed", json => WritePartitions(json, [.. partitions.Select(static steps => steps.ToArray())]));
    }

    private void ReportAcknowledged(Step[] steps, string? error) => events.Write("offsets_acknowledged", json =>
    {
        WritePartitions(json, [steps]);
        json.WriteBoolean("success", error is null);
        if (error is not null)
        {
            json.WriteString("error", error);
        }
        else if (pattern is not [])
        {
            json.WriteStartObject("ackTypeCounts");
            foreach (var (type, count) in steps.CountBy(static step => step.Type).OrderBy(static pair => pair.Key))
            {
                json.WriteNumber(type.ToString().ToUpperInvariant(), count);
            }

            json.WriteEndObject();
        }
    });

    private static void WritePartitions(Utf8JsonWriter json, Step[][] partitions)
    {
        json.WriteNumber("count", partitions.Sum(static steps => steps.Length));
        EventLines.WritePartitions(json, "partitions", partitions, static steps => steps[0].Delivery.Record.TopicPartition, steps =>
        {
            json.WriteNumber("count", steps.Length);
            json.WriteStartArray("offsets");
            Array.ForEach(steps, step => json.WriteNumberValue(step.Offset));
            json.WriteEndArray();
        });
    }

    /// <summary>A record, its position in the pattern, and the acknowledgement there.</summary>
    private readonly record struct Step(Delivery<string?, string?> Delivery, long Position, Acknowledgement Type)
    {
        public long Offset => Delivery.Record.Offset;
    }
}
