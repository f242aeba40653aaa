using System.CommandLine;
using Barnabas.Client.Administration.Topics;
using Barnabas.Operations.Topics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Topics.Verbs;

/// <summary><c>barnabas topics delete</c>.</summary>
internal sealed class DeleteTopicVerb : Tool
{
    internal override string Name => "delete";

    internal override string Summary => "Deletes a topic and its records.";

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
        LastPoint? point = await KnownTopic.RemoveAsync(run, admin, Confirmation, topic.Name, keepsTopic: false).ConfigureAwait(false);
        run.Results.Tell($"Deleted topic {topic.Name}.");
        run.Report(topic.Name, "no longer exists");
        KnownTopic.Advise(run, point?.AdviceAfterDeletion(run.Parsed.Repeat(Connection.All)));
        return 0;
    }
}
