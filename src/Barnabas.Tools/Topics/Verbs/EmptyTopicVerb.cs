using System.CommandLine;
using Barnabas.Client.Administration.Topics;
using Barnabas.Operations.Topics;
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
        string contents = await KnownTopic.ContentsAsync(run, admin, topic).ConfigureAwait(false);
        KnownTopic.WarnIfInternal(run, topic.Name);
        await Confirmation.RequireAsync(run, $"deletes the {contents} of {topic.Name}").ConfigureAwait(false);
        string? undo = await TopicEmptying.RunAsync(admin, topic.Name, run.Context.Time, run.Cancellation).ConfigureAwait(false);
        run.Results.Tell($"Emptied topic {topic.Name}.");
        run.Report(topic.Name, "is empty");
        KnownTopic.Advise(run, undo);
        return 0;
    }
}
