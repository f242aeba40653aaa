using System.CommandLine;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Topics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Policies;

/// <summary><c>barnabas rules exempt</c>.</summary>
internal sealed class ExemptTopicVerb : Tool
{
    internal override string Name => "exempt";

    internal override string Summary => "Lifts a rule for one topic, by adding the topic to the rule's term except.";

    internal override string[] Examples => ["production prod.orders", "production prod.orders --end"];

    internal override IEnumerable<Option> Options => [End, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Rule, Topic];

    private Connection Connection { get; } = Connection.ForReporting();

    private Option<bool> End { get; } = Flags.Switch("--end", "Ends the exemption.");

    private Argument<string> Rule { get; } = Flags.Word("rule", "The rule's name.");

    private Argument<string> Topic { get; } = Flags.Word("topic", "Its name, which may begin or end with *.");

    internal override string RightsOf(Invocation run) => RulesTool.RightsToChange;

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var book = new RuleBook(admin, run.Cancellation);
        TopicRule rule = (await book.ReadAsync().ConfigureAwait(false)).All.FirstOrDefault(one => one.Name == run.Get(Rule))
            ?? throw new ToolException($"There is no rule '{run.Get(Rule)}'. See barnabas rules list.");
        string topic = run.Get(Topic);
        if (topic.Any(char.IsWhiteSpace))
        {
            throw new UsageException($"'{topic}' is not a topic's name.");
        }

        var others = rule.Exceptions.Where(one => one != topic);
        string exceptions = string.Join('|', run.Has(End) ? others : others.Append(topic));
        string text = RuleText.Merge(rule.Text, $"{TopicRule.ExceptKey}={(exceptions == "" ? "default" : exceptions)}");
        await book.StoreAsync(rule.Name, text).ConfigureAwait(false);
        run.Results.Tell($"Set the rule {rule.Name}: {text}");
        run.Report(rule.Name, new TopicRule(rule.Name, text).AppliesTo(topic) ? $"applies to {topic}" : $"does not apply to {topic}");
        return 0;
    }
}
