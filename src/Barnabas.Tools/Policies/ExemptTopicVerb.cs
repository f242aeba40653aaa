using System.CommandLine;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Topics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Policies;

/// <summary><c>barnabas rules exempt</c>.</summary>
internal sealed class ExemptTopicVerb : Tool
{
    private const long MaxDurationMs = 30 * TimeSpan.MillisecondsPerDay;

    internal override string Name => "exempt";

    internal override string Summary => "Lifts a rule's protection of one topic for a while.";

    internal override string[] Examples => ["production prod.orders", "production prod.orders --for 10m", "production prod.orders --end"];

    internal override IEnumerable<Option> Options => [For, End, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Rule, Topic];

    private Connection Connection { get; } = Connection.ForReporting();

    private Option<string?> For { get; } = Flags.Text("--for", "duration", "How long the exemption lasts, at most 30d. The default is 1h.");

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

        if (!rule.IsProtecting && !run.Has(End))
        {
            throw new ToolException($"The rule {rule.Name} protects no topic. To lift its other terms, name {topic} in the rule's term except.");
        }

        var others = rule.Exemptions.Where(one => one.Topic != topic);
        string text = rule.TextWith(run.Has(End) ? others : others.Append(new Exemption(topic, run.Context.Time.GetUtcNow() + DurationOf(run))));
        if (run.Has(End) && rule.Exceptions.Contains(topic))
        {
            text = RuleText.Merge(text, $"{TopicRule.ExceptKey}={string.Join('|', rule.Exceptions.Where(one => one != topic).DefaultIfEmpty("default"))}");
        }

        await book.StoreAsync(rule.Name, text).ConfigureAwait(false);
        run.Results.Tell($"Set the rule {rule.Name}: {text}");
        run.Report(rule.Name, new TopicRule(rule.Name, text).Protects(topic) ? $"protects {topic}" : $"does not protect {topic}");
        return 0;
    }

    private TimeSpan DurationOf(Invocation run) => Units.Milliseconds(run.Get(For) ?? "1h") is { } ms and >= 1000 and <= MaxDurationMs
        ? TimeSpan.FromMilliseconds(ms)
        : throw new UsageException("--for needs a duration from 1s to 30d, such as 10m.");
}
