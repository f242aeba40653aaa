using System.CommandLine;
using Barnabas.Operations.Access;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary><c>barnabas mirror access</c>: copies what clients need to work with the destination.</summary>
internal sealed class AccessVerb(MirrorEnvironment environment) : MirrorVerb(environment)
{
    internal override string Name => "access";

    internal override string Summary => "Copies ACLs and quotas, and lists the SCRAM users to create. Exits with 1 while any are missing.";

    internal override string[] Examples => ["--bootstrap-server new:9092 --source old.properties --execute"];

    internal override IEnumerable<Option> Options => [.. ClusterFlags, Execute];

    protected override string DefaultTopics => ".*";

    private Option<bool> Execute { get; } = Flags.Switch("--execute", "Adds the missing ACLs and quotas. Without it, they are only listed.");

    protected override bool OnlyReads(ParseResult parsed) => !parsed.Has(Execute);

    protected override async Task<int> RunAsync(Invocation run, MirrorSession session)
    {
        await using IMirrorSource source = await OpenSourceAsync(run).ConfigureAwait(false);
        var copy = new AccessCopy(((SourceClient)source).Admin, ((SourceClient)session.Destination).Admin, run.Cancellation);
        await copy.RunAsync(run.Has(Execute)).ConfigureAwait(false);
        var listing = new Listing("Access", "Kind", "Entry", "State");
        copy.Entries.ForEach(entry => listing.Add(entry.Kind, entry.Text, entry.State));
        run.Results.Show(listing, isWide: true);
        if (copy.Errors.Count > 0)
        {
            throw new ToolException(copy.Errors);
        }

        run.Results.Tell("The destination lacks none of the source's ACLs, quotas and SCRAM users. Passwords cannot be compared.");
        return 0;
    }
}
