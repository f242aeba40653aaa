using System.CommandLine;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary><c>barnabas mirror status</c>: shows the recorded progress, which needs neither the source nor a run.</summary>
internal sealed class StatusVerb(MirrorEnvironment environment) : MirrorVerb(environment)
{
    internal override string Name => "status";

    internal override string Summary => "Shows how far behind each mirror topic is. Exits with 1 if 'run' has recorded a difference "
        + "from the source. It reads no records: 'verify' compares those.";

    internal override string[] Examples => ["--bootstrap-server new:9092 --max-age-seconds 60"];

    internal override IEnumerable<Option> Options => [.. DestinationFlags, MaxAge, Accept];

    protected override string DefaultTopics => ".*";

    private Option<long?> MaxAge { get; } = Flags.LongNumber("--max-age-seconds", "seconds", "Also fails if records or group offsets are older, or if mirroring has ended for all topics.");

    protected override bool OnlyReads(ParseResult parsed) => true;

    protected override void CheckFlags(Invocation run)
    {
        if (run.Get(MaxAge) < 0)
        {
            throw new UsageException($"{MaxAge.Name} must not be negative.");
        }
    }

    protected override async Task<int> RunAsync(Invocation run, MirrorSession session)
    {
        var (topics, differences) = await RecordedState.ReadAsync(session, run.Get(MaxAge)).ConfigureAwait(false);
        var listing = new Listing("Copies", "Topic", "State", "Partitions", "Lag", "Age seconds", "Missed", "Note");
        foreach (var (topic, partitions) in topics)
        {
            long missed = partitions.Sum(static progress => progress?.Missed ?? 0);
            if (topic.HasEnded)
            {
                listing.Add(topic.Name, "ended", partitions.Length, null, null, missed, null);
                continue;
            }

            var age = MirrorAge.Of(partitions, session.Clock.Now.WallMs);
            int noted = Array.FindIndex(partitions, progress => (age.Hold is null ? progress?.Note : progress?.Hold) is not null);
            string? note = noted < 0 ? null : $"partition {noted}: {age.Hold ?? partitions[noted]!.Note}";
            if (Array.FindIndex(partitions, static progress => progress is { NeedsKeyComparison: true }) is >= 0 and var doubted)
            {
                note ??= $"partition {doubted}: the keys have not been compared with the source yet";
            }

            string phase = partitions.All(static progress => progress is { WasComplete: true }) ? "following" : "first copy";
            var lag = partitions.Total(static progress => progress?.Lag);
            listing.Add(topic.Name, age.Hold is null ? phase : "held", partitions.Length, lag, age.Milliseconds / 1000, missed, note);
        }

        foreach (string name in differences.Select(static one => one.Topic).Except(["", .. topics.Select(static one => one.Topic.Name)]))
        {
            listing.Add(name, "missing", null, null, null, null, null);
        }

        run.Results.Show(listing, isWide: true);
        RequireNone(run, differences);
        return 0;
    }
}
