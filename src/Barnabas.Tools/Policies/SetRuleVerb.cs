using System.CommandLine;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Topics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Policies;

/// <summary><c>barnabas rules set</c>.</summary>
internal sealed class SetRuleVerb : Tool
{
    internal override string Name => "set";

    internal override string Summary => "Adds or changes a rule, ends its exemptions, and lists the topics that do not comply.";

    internal override string[] Examples =>
    [
        "production prefix=prod. replicas=3.. retention.ms=1d.. protected=true",
        "all partitions=..50 'name=[a-z.-]+' 'compression.type=producer|zstd' --dry-run",
    ];

    internal override IEnumerable<Option> Options => [DryRun, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Rule, Terms];

    private Connection Connection { get; } = Connection.ForReporting();

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Only checks the rule, and lists the topics that would not comply.");

    private Argument<string> Rule { get; } = Flags.Word("rule", "A name of your choice, which refusals mention.");

    private Argument<string[]> Terms { get; } = new("terms")
    {
        Description = "key=value for prefix, except, name, partitions, replicas, protected or any topic key. "
            + "Write ranges as 1..50, and alternatives with |. The value 'default' removes a term.",
        Arity = ArgumentArity.OneOrMore,
    };

    internal override string RightsOf(Invocation run) => RulesTool.RightsToChange;

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var book = new RuleBook(admin, run.Cancellation);
        string name = run.Get(Rule);
        TopicRule? stored = (await book.ReadAsync().ConfigureAwait(false)).All.FirstOrDefault(rule => rule.Name == name);
        var wanted = new TopicRule(name, RuleText.Merge(stored?.TextWith([]) ?? "", string.Join(' ', run.Get(Terms))));
        await book.ValidateAsync(wanted).ConfigureAwait(false);
        RuleFindings findings = await book.SurveyAsync(new TopicRules([wanted])).ConfigureAwait(false);
        if (!run.Has(DryRun))
        {
            await book.StoreAsync(name, wanted.Text).ConfigureAwait(false);
        }

        run.Results.Tell($"{(run.Has(DryRun) ? "Would set" : "Set")} the rule {name}: {wanted.Text}");
        CheckRulesVerb.Show(run, findings);
        return 0;
    }
}
