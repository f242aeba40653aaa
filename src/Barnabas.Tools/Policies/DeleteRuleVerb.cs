using System.CommandLine;
using Barnabas.Operations.Topics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Policies;

/// <summary><c>barnabas rules delete</c>.</summary>
internal sealed class DeleteRuleVerb : Tool
{
    internal override string Name => "delete";

    internal override string Summary => "Deletes a rule.";

    internal override string[] Examples => ["production"];

    internal override IEnumerable<Option> Options => Connection.All;

    internal override IEnumerable<Argument> Arguments => [Rule];

    private Connection Connection { get; } = Connection.ForReporting();

    private Argument<string> Rule { get; } = Flags.Word("rule", "The rule's name.");

    internal override string RightsOf(Invocation run) => RulesTool.RightsToChange;

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var book = new RuleBook(admin, run.Cancellation);
        string name = run.Get(Rule);
        string? text = await book.DeleteAsync(name).ConfigureAwait(false);
        run.Results.Tell($"Deleted the rule {name}{(text is null ? "." : $", which was: {text}")}");
        run.Report(name, "is deleted");
        return 0;
    }
}
