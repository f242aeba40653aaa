using System.CommandLine;
using Barnabas.Metadata.Status;
using Barnabas.Operations.Topics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Policies;

/// <summary><c>barnabas rules check</c>.</summary>
internal sealed class CheckRulesVerb : Tool
{
    internal override string Name => "check";

    internal override string Summary => "Lists the topics that do not comply with the rules, and why.";

    internal override string[] Examples => [""];

    internal override IEnumerable<Option> Options => Connection.All;

    private Connection Connection { get; } = Connection.ForReading();

    public static void Show(Invocation run, RuleFindings findings)
    {
        var listing = new Listing("Topics that do not comply", "Topic", "Rule", "Reason");
        findings.Breaches.ForEach(one => listing.Add(one.Topic, one.Breach.Rule.Name, $"{one.Breach}"));
        if (findings.Breaches.Count > 0 || run.Results.Form == OutputForm.Json)
        {
            run.Results.Show(listing, isWide: true);
        }
        else if (findings.Unchecked.Count == 0)
        {
            run.Results.Tell("All topics comply.");
        }

        if (findings.Unchecked.Count > 0)
        {
            run.Context.Error.WriteLine(
                $"Not checked, because the settings could not be read, which needs DescribeConfigs: {StatusWords.Listed(findings.Unchecked)}.");
        }
    }

    internal override string RightsOf(Invocation run) => "DescribeConfigs on the cluster";

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var book = new RuleBook(admin, run.Cancellation);
        Show(run, await book.SurveyAsync(await book.ReadAsync().ConfigureAwait(false)).ConfigureAwait(false));
        return 0;
    }
}
