using System.CommandLine;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Topics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Policies;

/// <summary><c>barnabas rules list</c>.</summary>
internal sealed class ListRulesVerb : Tool
{
    internal override string Name => "list";

    internal override string Summary => "Lists the rules.";

    internal override string[] Examples => [""];

    internal override IEnumerable<Option> Options => Connection.All;

    private Connection Connection { get; } = Connection.ForReading();

    internal override string RightsOf(Invocation run) => "DescribeConfigs on the cluster";

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var listing = new Listing("Rules", "Rule", "Terms");
        foreach (TopicRule rule in (await new RuleBook(admin, run.Cancellation).ReadAsync().ConfigureAwait(false)).All)
        {
            listing.Add(rule.Name, rule.Text);
        }

        run.Results.Show(listing, isWide: true);
        return 0;
    }
}
