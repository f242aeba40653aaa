using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary><c>barnabas mirror status</c>: shows the recorded progress, which needs neither the source nor a run.</summary>
internal sealed class StatusVerb(MirrorEnvironment environment) : MirrorVerb(environment)
{
    internal override string Name => "status";

    internal override string Summary => "Shows how far behind each copy is. Exits with 1 if a partition is held or too old.";

    internal override string[] Examples => ["--bootstrap-server new:9092 --max-age-seconds 60"];

    internal override IEnumerable<Option> Options => [.. DestinationFlags, MaxAge];

    protected override string DefaultTopics => ".*";

    private Option<long?> MaxAge { get; } = Flags.LongNumber("--max-age-seconds", "seconds", "Fails if a copy has not been complete within this time.");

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
        var states = await CopyState.ReadAsync(session, await session.ReadCopiesAsync().ConfigureAwait(false)).ConfigureAwait(false);
        long nowMs = session.Clock.Now.WallMs;
        var listing = new Listing("Copies", "Topic", "State", "Partitions", "Lag", "Age seconds", "Missed", "Note");
        List<string> errors = [];
        foreach (CopyState[] topic in states.GroupBy(static state => state.Topic.Name).Select(static topic => topic.ToArray()))
        {
            string name = topic[0].Topic.Name;
            long missed = topic.Sum(static state => state.Progress?.Missed ?? 0);
            if (topic[0].Topic.HasEnded)
            {
                listing.Add(name, "ended", topic.Length, null, null, missed, null);
                continue;
            }

            long? age = topic.Any(state => state.AgeSeconds(nowMs) is null) ? null : topic.Max(state => state.AgeSeconds(nowMs));
            bool wasComplete = topic.All(static state => state.Progress is { WasComplete: true });
            CopyState? noted = Array.Find(topic, static state => state.Hold is not null) ?? Array.Find(topic, static state => state.Progress?.Note is not null);
            string? note = noted is null ? null : $"partition {noted.Partition.Partition}: {noted.Hold ?? noted.Progress!.Note}";
            string phase = wasComplete ? "following" : "first copy";
            listing.Add(name, noted?.Hold is null ? phase : "held", topic.Length, topic.Total(static state => state.Progress?.Lag), age, missed, note);

            errors.AddRange(topic.Where(static state => state.Hold is not null).Select(static state => CopyState.Held($"{state.Partition}", state.Hold!)));
            if (run.Get(MaxAge) is { } max && !(wasComplete && age <= max))
            {
                errors.Add(wasComplete && age is { } seconds ? $"{name} was last complete {Duration(seconds)} ago." : $"{name} is not known to have been complete.");
            }
        }

        run.Results.Show(listing, isWide: true);
        return errors.Count == 0 ? 0 : throw new ToolException(Few(errors));
    }
}
