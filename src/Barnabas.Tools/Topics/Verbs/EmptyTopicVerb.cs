using System.CommandLine;
using Barnabas.Client.Administration.Topics;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Topics.Verbs;

/// <summary><c>barnabas topics empty</c>.</summary>
internal sealed class EmptyTopicVerb : Tool
{
    internal override string Name => "empty";

    internal override string Summary => "Deletes all records of a topic, and keeps the topic.";

    internal override string[] Examples => ["orders"];

    internal override IEnumerable<Option> Options => [Confirmation.Yes, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Topic];

    private Connection Connection { get; } = Connection.ForReporting();

    private Confirmation Confirmation => field ??= new Confirmation(Connection);

    private Argument<string> Topic { get; } = Flags.Word("topic", "Its name, which is never a pattern.");

    internal override string RightsOf(Invocation run) => $"Delete on the topic {run.Get(Topic)}";

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        TopicDescription topic = await KnownTopic.DescribeAsync(run, admin, run.Get(Topic)).ConfigureAwait(false);
        LastPoint? point = await KnownTopic.RemoveAsync(run, admin, Confirmation, topic.Name, keepsTopic: true).ConfigureAwait(false);
        run.Results.Tell($"Emptied topic {topic.Name}.");

        // Records stay if they have arrived while the restore point was saved.
        long? kept = point is { Result.IsSaved: true } ? await KnownTopic.CountAsync(run, admin, topic).ConfigureAwait(false) : 0;
        run.Report(topic.Name, kept switch
        {
            0 => "is empty",
            { } records => $"still has {Wording.Count(records, "record")} that arrived while the command ran",
            null => "still has any records that arrived while the command ran",
        });
        KnownTopic.Advise(run, point?.AdviceAfterEmptying(run.Parsed.Repeat(Connection.All)));
        return 0;
    }
}
