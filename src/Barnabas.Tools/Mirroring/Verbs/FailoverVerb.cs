using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Diagnostics;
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

    internal override string Summary => "Opens the mirror topics to producers at once, without the source. "
        + "Records that were not yet mirrored are missing.";

    internal override string[] Examples => ["--bootstrap-server new:9092 --topics '.*' --execute"];

    internal override IEnumerable<Option> Options => [.. DestinationFlags, Execute, Force];

    private Option<bool> Execute { get; } = Flags.Switch("--execute", "Stops mirroring, and opens the topics to producers. "
        + "Without this flag, only the plan is shown.");

    private Option<bool> Force { get; } = Flags.Switch("--force", "Also opens mirror topics that have never caught up with the source.");

    protected override bool OnlyReads(ParseResult parsed) => !parsed.Has(Execute);

    protected override async Task<int> RunAsync(Invocation run, MirrorSession session)
    {
        var state = await RecordedState.ReadAsync(session, session.Timing.MaxWaitMs / 1000).ConfigureAwait(false);
        TopicFacts[] copying = [.. state.Topics.Select(static one => one.Topic).Where(static topic => !topic.HasEnded)];
        var incomplete = Few(
            from one in state.Topics
            where !one.Topic.HasEnded && one.Partitions.Any(static progress => progress is not { WasComplete: true })
            select $"{one.Topic.Name} is not known to have been complete, so records may be missing. "
                + "To fail over with the records that the topic has, add --force.");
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
            await ShowAsync(run, session, state).ConfigureAwait(false);
        }

        HashSet<string> ended = [.. state.Topics.Where(static one => one.Topic.HasEnded).Select(static one => one.Topic.Name)];
        foreach (var difference in state.Differences.Where(one => one.Kind != DifferenceKind.Stale || !ended.Contains(one.Topic)))
        {
            // All are printed, because nobody can ask the source any more. The remedies no longer apply.
            string missing = difference is { Kind: DifferenceKind.Missing, Topic: not "" } ? $"Records of {difference.Topic} are missing here. " : "";
            Warn(run, [missing + difference.Fact]);
        }

        run.Results.Tell(run.Has(Execute)
            ? ["Mirroring has ended, and these topics now accept producers. Keep clients away from the old cluster, and start them on this one."]
            : [.. incomplete, $"--execute would open {Wording.Count(copying.Length, "topic")} to producers. "
                + "Records after these end offsets would be missing."]);
        run.Results.Tell("Users, ACLs and quotas are not mirrored: clients can only use those that this cluster has.");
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
                    throw new ToolException($"{error.Message} No topic was opened to producers.", error);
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

    private static async Task ShowAsync(Invocation run, MirrorSession session, RecordedState state)
    {
        TopicPartition[] led = [.. state.Topics.SelectMany(static one => one.Topic.Partitions.Where((_, index) => one.Topic.Leaders[index].Broker >= 0))];
        var ends = await session.Destination.OffsetsAsync(led, LogBound.End).ConfigureAwait(false);
        var listing = new Listing("Ends", "Topic", "Partition", "End", "Age seconds", "Hold");
        foreach (var (topic, partitions) in state.Topics)
        {
            foreach (var (partition, progress) in topic.Partitions.Zip(partitions))
            {
                long? end = ends.GetValueOrDefault(partition) is { IsSuccess: true } found ? found.Value : null;
                var age = MirrorAge.Of([progress], session.Clock.Now.WallMs);
                listing.Add(topic.Name, partition.Partition, end, age.Milliseconds / 1000, topic.HasEnded ? null : age.Hold);
            }
        }

        run.Results.Show(listing, isWide: true);
    }
}
