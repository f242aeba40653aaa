using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Schemas.Registry;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Comparing;
using Barnabas.Tools.Mirroring.Copying;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary><c>barnabas mirror failover</c>: ends the copies as they are, without the source.</summary>
internal sealed class FailoverVerb(MirrorEnvironment environment) : MirrorVerb(environment)
{
    internal override string Name => "failover";

    internal override string Summary => "Lets clients write here at once, without the source. What was not copied is missing.";

    internal override string[] Examples => ["--bootstrap-server new:9092 --topics '.*' --execute"];

    internal override IEnumerable<Option> Options => [.. DestinationFlags, Execute, Force];

    private Option<bool> Execute { get; } = Flags.Switch("--execute", "Ends the copies. Without it, the plan is shown.");

    private Option<bool> Force { get; } = Flags.Switch("--force", "Also ends copies that have never been complete.");

    protected override bool OnlyReads(ParseResult parsed) => !parsed.Has(Execute);

    protected override async Task<int> RunAsync(Invocation run, MirrorSession session)
    {
        TopicFacts[] topics = await session.ReadCopiesAsync().ConfigureAwait(false);
        TopicFacts[] copying = Array.FindAll(topics, static topic => !topic.HasEnded);
        CopyState[] states = await CopyState.ReadAsync(session, topics).ConfigureAwait(false);
        var incomplete = Few(states.Where(static state => !state.Topic.HasEnded && state.Progress is not { WasComplete: true })
            .Select(static state => $"{state.Topic.Name} is not known to have been complete: add --force to end it all the same.").Distinct());
        if (incomplete.Count > 0 && run.Has(Execute) && !run.Has(Force))
        {
            throw new ToolException(incomplete);
        }

        try
        {
            if (run.Has(Execute))
            {
                await EndAsync(session, copying).ConfigureAwait(false);
            }
        }
        finally
        {
            await ShowAsync(run, session, states).ConfigureAwait(false);
        }

        run.Results.Tell(run.Has(Execute)
            ? ["All topics have ended. Keep clients away from the old cluster, and start them on this one."]
            : [.. incomplete, $"--execute would end {Counted.Of(copying.Length, "topic")}. What the source has beyond these ends would be missing."]);
        return 0;
    }

    private static async Task EndAsync(MirrorSession session, TopicFacts[] topics)
    {
        // The gap comes first, because the registry hands out ids as soon as its topic has ended.
        if (Array.Find(topics, static topic => topic.Name == CopiedSettings.SchemasTopic) is { } schemas)
        {
            long deadlineMs = session.Clock.Now.ElapsedMs + session.Timing.MaxWaitMs;
            while (await TryLeaveIdGapAsync(session, schemas).ConfigureAwait(false) is { } error)
            {
                if (session.Clock.Now.ElapsedMs >= deadlineMs || !(error.IsRetriable || error.Code == ErrorCode.OffsetOutOfRange))
                {
                    throw new ToolException($"{error.Message} No topic was ended.", error);
                }

                await session.TickAsync().ConfigureAwait(false);
            }
        }

        await session.MarkAsync(topics, static _ => null).ConfigureAwait(false);
    }

    /// <summary>Raises the next schema id above those that the source may have given out since the last copy.</summary>
    private static async Task<KafkaException?> TryLeaveIdGapAsync(MirrorSession session, TopicFacts schemas)
    {
        var side = new LogSide(session, session.Destination, schemas, 0);
        long end = await side.BoundAsync(LogBound.End).ConfigureAwait(false);
        RegistryState state = RegistryState.Empty;
        using (var scan = new RecordScan(side, await side.BoundAsync(LogBound.Start).ConfigureAwait(false), end))
        {
            while (await scan.NextAsync().ConfigureAwait(false) is { } record)
            {
                // The registry warns of an odd record itself.
                state = state.Apply(record.KeySpan, record.ValueSpan, out _);
            }
        }

        using var builder = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = end });
        foreach (RegistryRecord marker in state.IdGap())
        {
            builder.Append(session.Clock.Now.WallMs, marker.Key, marker.Value);
        }

        using var batches = new CopyBatches(end, end);
        _ = batches.AddFetched(builder.Build(), aborted: null);
        var append = new CopyAppend(side.Partition, schemas.Id, schemas.Mirror!, batches);
        CopyResult result = (await session.Destination.AppendAsync([append], session.Stop).ConfigureAwait(false))[0];
        return result.Error == ErrorCode.None ? null : session.Destination.WriteError(schemas.Name, result);
    }

    private static async Task ShowAsync(Invocation run, MirrorSession session, CopyState[] states)
    {
        TopicPartition[] led = [.. states.Where(static state => state.Topic.Leaders[state.Partition.Partition].Broker >= 0).Select(static state => state.Partition)];
        var ends = await session.Destination.OffsetsAsync(led, LogBound.End).ConfigureAwait(false);
        var listing = new Listing("Ends", "Topic", "Partition", "End", "Age seconds", "Hold");
        foreach (CopyState state in states)
        {
            long? end = ends.GetValueOrDefault(state.Partition) is { IsSuccess: true } found ? found.Value : null;
            listing.Add(state.Topic.Name, state.Partition.Partition, end, state.AgeSeconds(session.Clock.Now.WallMs), state.Hold);
        }

        run.Results.Show(listing, isWide: true);
    }
}
