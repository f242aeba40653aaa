using System.CommandLine;
using Barnabas.Client.Administration.Configs;
using Barnabas.Operations.Settings;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Topics.Verbs;

/// <summary><c>barnabas topics set</c>.</summary>
internal sealed class SetTopicVerb : Tool
{
    internal override string Name => "set";

    internal override string Summary => "Changes a topic's settings, and asks first if that deletes records.";

    internal override string[] Examples => ["orders retention=1d", "orders max.message.bytes=5MB retention.bytes=default"];

    internal override IEnumerable<Option> Options => [Confirmation.Yes, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Topic, Settings];

    private Connection Connection { get; } = Connection.ForChanging();

    private Confirmation Confirmation => field ??= new Confirmation(Connection);

    private Argument<string> Topic { get; } = Flags.Word("topic", "Its name, which is never a pattern.");

    private Argument<string[]> Settings { get; } = new("settings")
    {
        Description = "key=value for any topic key. Durations and sizes may have units, and the value 'default' removes the topic's own.",
        Arity = ArgumentArity.OneOrMore,
    };

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        string name = (await KnownTopic.DescribeAsync(run, admin, run.Get(Topic)).ConfigureAwait(false)).Name;
        var topic = ConfigResource.Topic(name);
        var before = (await admin.DescribeConfigsAsync([topic], null, run.Cancellation).ConfigureAwait(false))[topic].EnsureSuccess();
        var changes = TopicSettings.Parse(run.Get(Settings), [.. before.Entries.Keys]);
        var change = new SettingsChange(topic, changes);
        Stake stake = await new RetentionPreview(admin, run.Context.Time, run.Cancellation).OfAsync(change).ConfigureAwait(false);
        if (stake is { KeepsLess: true, Records: not 0 })
        {
            string records = stake.Records is { } count ? $"about {Counted.Of(count, "record")}" : "an unknown number of records";
            await Confirmation.RequireAsync(run, $"can delete {records} of {name}").ConfigureAwait(false);
        }

        await change.ApplyAsync(admin, run.Cancellation).ConfigureAwait(false);
        run.Results.Tell(changes.Select(pair => $"Set {pair.Key} of {name} to {pair.Value ?? "the default"} (was {before.Find(pair.Key)?.Value})."));
        return 0;
    }
}
