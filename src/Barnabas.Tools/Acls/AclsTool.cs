using System.CommandLine;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Network.Tls;
using Barnabas.Operations.Access;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Acls;

/// <summary><c>kafka-acls</c>: lists, adds and removes access control entries.</summary>
internal sealed class AclsTool : Tool
{
    internal override string Name => "acls";

    internal override string Summary => "Lists, adds and removes ACLs.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --add --allow-principal User:alice --producer --topic orders",
        "--bootstrap-server localhost:9092 --list --topic orders --resource-pattern-type match",
    ];

    internal override IEnumerable<Option> Options => [.. Connection.WithControllers, List, Add, Remove, .. Selection.Options, Principal, Force];

    private Connection Connection { get; } = new();

    private AclSelection Selection { get; } = new();

    private Option<bool> List { get; } = Flags.Switch("--list", "Lists the ACLs of the resources, or all if none is named.");

    private Option<bool> Add { get; } = Flags.Switch("--add", "Adds ACLs.");

    private Option<bool> Remove { get; } = Flags.Switch("--remove", "Removes ACLs; without a principal, all ACLs of the resources.");

    private Option<string[]> Principal { get; } = Flags.Texts("--principal", "User:name", "Lists only the ACLs that name this principal.");

    private Option<bool> Force { get; } = Flags.Switch("--force", "Removes without asking. Adds a principal although it looks like a misspelt subject.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        run.RequireOneOf(List, Add, Remove);
        try
        {
            await (run.Has(List) ? ListAsync(run) : run.Has(Add) ? AddAsync(run) : RemoveAsync(run)).ConfigureAwait(false);
            return 0;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.SecurityDisabled)
        {
            throw new ToolException("The cluster has no authorizer: start every node with authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer.", e);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            throw new ToolException(
                $"This needs the right to {(run.Has(List) ? "Describe" : "Alter")} the cluster. "
                + "Use the --profile or --command-config of a user who has that right.",
                e);
        }
    }

    private async Task ListAsync(Invocation run)
    {
        run.Refuse(List.Name, Selection.Grants);
        string[] principals = Principals.Of(run, Principal);
        var filters = Selection.ResourcesOf(run).Select(static resource => resource.Filter).DefaultIfEmpty(new());
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var found = await Task.WhenAll(filters.Select(filter => admin.DescribeAclsAsync(filter, null, run.Cancellation))).ConfigureAwait(false);
        AclReport.Show(run, found.SelectMany(static acls => acls).Distinct(), principals);
    }

    private async Task AddAsync(Invocation run)
    {
        run.Refuse(Add.Name, Principal);
        var wanted = Selection.AclsOf(run);
        if (wanted.Any(static one => one.Resource.Pattern is AclPatternType.Any or AclPatternType.Match))
        {
            throw new UsageException("With --add, --resource-pattern-type is literal or prefixed.");
        }

        if (wanted.Any(static one => one.Acls.Length == 0))
        {
            throw new UsageException("--add needs --allow-principal or --deny-principal.");
        }

        // A deny for such a principal would lock nobody out.
        var users = wanted.SelectMany(static one => one.Acls, static (_, acl) => acl.Principal.Split(':', 2)[1]);
        if (!run.Has(Force) && users.Select(DistinguishedName.ErrorOfTyped).FirstOrDefault(static error => error is not null) is { } misspelt)
        {
            throw new UsageException($"{misspelt} If a mapping rule or a login gives exactly that name, add {Force.Name}.");
        }

        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        List<AclBinding> added = [];
        foreach (var (resource, acls) in wanted)
        {
            var present = await admin.DescribeAclsAsync(resource.Filter, null, run.Cancellation).ConfigureAwait(false);
            foreach (var acl in acls.Intersect(present))
            {
                run.Results.Tell($"Acl (pattern={resource}, entry={AclReport.Entry(acl)}) already exists.");
            }

            if (acls.Except(present).ToArray() is [_, ..] missing)
            {
                run.Results.Tell([$"Adding ACLs for resource `{resource}`: ", .. AclReport.Entries(missing, " "), ""]);
                added.AddRange(missing);
            }
        }

        var mistakes = new AclMistakes("add --resource-pattern-type prefixed", "Ignore this if the name really is spelt so.");
        await new AccessChanges(admin, run.Cancellation)
            .AddAclsAsync(added, mistakes, (_, mistake) => run.Context.Error.WriteLine($"WARN {mistake}")).ConfigureAwait(false);
    }

    private async Task RemoveAsync(Invocation run)
    {
        run.Refuse(Remove.Name, Principal);
        var unwanted = Selection.AclsOf(run);
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        using var answers = new StreamReader(run.Context.Input, leaveOpen: true);
        List<AclFilter> filters = [];
        foreach (var (resource, acls) in unwanted)
        {
            if (run.Has(Force) || await IsConfirmedAsync(run, answers, resource, acls).ConfigureAwait(false))
            {
                filters.AddRange(acls
                    .Select(acl => resource.Filter with { Principal = acl.Principal, Host = acl.Host, Operation = acl.Operation, Permission = acl.Permission })
                    .DefaultIfEmpty(resource.Filter));
            }
        }

        var removed = (await admin.DeleteAclsAsync(filters, null, run.Cancellation).ConfigureAwait(false)).Values.SelectMany(static matched => matched.Value, static (_, acl) => acl.Value).ToArray();
        if (filters.Count > 0 && removed.Length == 0)
        {
            run.Context.Error.WriteLine("WARN No ACL was removed: operation, host and pattern type must be those that --list shows.");
        }
    }

    private static async Task<bool> IsConfirmedAsync(Invocation run, StreamReader answers, AclResource resource, AclBinding[] acls)
    {
        run.Out.WriteLines(acls.Length == 0
            ? [$"Are you sure you want to delete all ACLs for resource filter `{resource}`? (y/n)"]
            : ["Are you sure you want to remove ACLs: ", .. AclReport.Entries(acls, " "), $" from resource filter `{resource}`? (y/n)"]);
        await run.Out.FlushAsync(run.Cancellation).ConfigureAwait(false);
        // A read from the terminal cannot be cancelled, so Ctrl-C only abandons it.
        string answer = await Task.Run(answers.ReadLine).WaitAsync(run.Cancellation).ConfigureAwait(false)
            ?? throw new ToolException("There is no answer on standard input, so nothing was removed; --force removes without asking.");
        return answer.Trim().ToUpperInvariant() is "Y" or "YES";
    }
}
