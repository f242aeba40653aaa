using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Operations.Declaring;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary><c>barnabas apply</c>.</summary>
internal sealed class ApplyTool : Tool
{
    private const int Differs = 2;
    private const string Unchanged = "Nothing was changed.";

    internal override string Name => "apply";

    internal override string Summary => "Gives a cluster the teams, users, topics, rules, ACLs and quotas of YAML files. Shows the plan, and asks.";

    internal override string[] Examples => ["kafka.yaml", "teams --dry-run --output json", "- --owner checkout --yes"];

    internal override IEnumerable<Option> Options => [DryRun, Confirmation.Yes, Owner, AllowLoss, AllowShrinking, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Files];

    private Connection Connection => field ??= new Connection { HasDefaults = true, ReportsResult = true, OnlyReads = parsed => parsed.Has(DryRun) };

    private Confirmation Confirmation => field ??= new Confirmation(Connection);

    private Option<bool> DryRun { get; } =
        Flags.Switch("--dry-run", "Only shows the plan, and needs no passwords. Exits with 0 if nothing differs, and with 2 if something does.");

    private Option<string?> Owner { get; } =
        Flags.Text("--owner", "name", "The name under which the cluster records standard input, or the only file or folder.");

    private Option<bool> AllowLoss { get; } = Flags.Switch(
        "--allow-data-loss",
        "Allows deleting a topic, replacing a deleted one, keeping less, another cleanup policy, and more partitions for a topic with records.");

    private Option<bool> AllowShrinking { get; } =
        Flags.Switch(MassRemoval.Flag, "Allows a file or a folder to take back most of what it has declared.");

    private Argument<string[]> Files { get; } = new("files")
    {
        Description = "YAML files, folders of them, or - for standard input.",
        Arity = ArgumentArity.OneOrMore,
    };

    internal override string RightsOf(Invocation run) => run.Has(DryRun) ? ApplyRights.ToPlan : ApplyRights.ToApply;

    internal override async Task<int> RunAsync(Invocation run)
    {
        ClusterFiles files = ReadFiles(run);
        AdminOptions options = await Connection.AdminOptionsAsync(run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        Caller caller = await AskAboutCallerAsync(run, admin).ConfigureAwait(false);
        ClusterState state = await ReadClusterAsync(run, admin, files.Declaration, caller).ConfigureAwait(false);
        var changed = await new Logins(admin, options, run.Cancellation).FindChangedAsync(state, files.Declaration).ConfigureAwait(false);
        var planned = new FilePlan(files, run.Get(Owner), state, caller, (user, mechanism) => !changed.Contains((user, mechanism)));
        List<PlannedChange> changes = new PlanLines(planned).ToList();
        var check = new PlanCheck(run, admin, planned, run.Has(DryRun));
        await check.RunAsync(changes).ConfigureAwait(false);

        Show(run, changes, check.Losses.ToLookup(static loss => loss.Topic, static loss => loss.Cost));
        await run.Results.FlushAsync(run.Cancellation).ConfigureAwait(false);
        new PlanNotes(planned).ToList().ForEach(run.Context.Error.WriteLine);
        check.Notes.ForEach(run.Context.Error.WriteLine);
        List<string> obstacles = FindObstacles(run, planned, check);
        if (run.Has(DryRun))
        {
            obstacles.ForEach(run.Context.Error.WriteLine);
            PlanRun.Stop(check.Mistakes, Unchanged);
            return changes.Count == 0 ? 0 : Differs;
        }

        PlanRun.Stop([.. check.Mistakes, .. obstacles], Unchanged);
        if (changes.Count > 0)
        {
            await Confirmation.RequireAsync(run, $"makes {Wording.Count(changes.Count, "change")}").ConfigureAwait(false);
        }

        if (changes.Count > 0 || planned.ClaimsAfter().Count > 0)
        {
            await new PlanRun(run, admin, planned, PlanAgainAsync).RunAsync().ConfigureAwait(false);
        }

        run.Report(
            ApplyRights.MayRead(caller) ? "The cluster" : "Each of the topics",
            changes.Count == 0 ? "is as declared" : $"is as declared, after {Wording.Count(changes.Count, "change")}");
        return 0;

        async Task<FilePlan> PlanAgainAsync()
        {
            ClusterState now = await ReadClusterAsync(run, admin, files.Declaration, caller).ConfigureAwait(false);
            return new FilePlan(files, run.Get(Owner), now, caller, static (_, _) => true);
        }
    }

    private static Task<ClusterState> ReadClusterAsync(Invocation run, AdminClient admin, Declaration declared, Caller caller)
    {
        string[] topics = [.. declared.Topics.Keys, .. declared.DeletedTopics];
        if (ApplyRights.MayRead(caller))
        {
            return ClusterState.ReadAsync(admin, _ => topics, run.Cancellation);
        }

        if (!declared.HasOnlyTopics || topics.Length == 0)
        {
            throw new ToolException($"{caller.Principal ?? "The caller"} can apply only files that have nothing but topics. Other files need "
                + "Describe and DescribeConfigs on the cluster for a dry run, and Alter and AlterConfigs on the cluster for a change.");
        }

        return new TopicReading(admin, run.Cancellation).ReadAsync(_ => topics);
    }

    private static void Show(Invocation run, List<PlannedChange> changes, ILookup<Subject, string> losses)
    {
        if (run.Results.Form != OutputForm.Json)
        {
            run.Results.Tell(changes.Count == 0 ? ["Nothing to change."] : changes.Select(static change =>
                $"{change.Action,-6} {change.Subject.Kind} {change.Subject.Name}  {change.Detail}".TrimEnd()));
            run.Results.Tell(losses.SelectMany(static topic => topic, static (topic, cost) => $"DATA LOSS: {topic.Key} {cost}."));
            return;
        }

        var listing = new Listing("Plan", "Action", "Kind", "Name", "Detail", "Loss");
        changes.ForEach(change => listing.Add(
            change.Action, change.Subject.Kind.Split(' ')[0], change.Subject.Name, change.Detail,
            losses.Contains(change.Subject) ? string.Join("; ", losses[change.Subject]) : null));
        run.Results.Show(listing, isWide: true);
    }

    private ClusterFiles ReadFiles(Invocation run)
    {
        string[] paths = run.Get(Files);
        string? owner = run.Get(Owner);
        if (owner is not null && (paths.Length > 1 || !OwnerNames.IsValid(owner)))
        {
            throw new UsageException($"{Owner.Name} takes a name such as checkout or teams/checkout, for exactly one file, folder or -.");
        }

        var sources = paths.SelectMany(path => ClusterSource.OfArgument(path, run.Context.Input));
        var files = new ClusterFiles(sources, needsSecrets: !run.Has(DryRun));
        files.Files.ForEach(file => OwnerNames.Check(file, owner));
        return files;
    }

    private async Task<Caller> AskAboutCallerAsync(Invocation run, AdminClient admin)
    {
        Caller caller = await Caller.AskAsync(admin, run.Context.Time, run.Cancellation).ConfigureAwait(false);
        if (caller.Principal is null && ClusterLogin.Find(Connection.PropertiesOf(run.Parsed), "username") is { } name)
        {
            return caller with { Principal = $"User:{name}" };
        }

        return caller;
    }

    /// <summary>What stops a run, although the files have no mistake.</summary>
    private List<string> FindObstacles(Invocation run, FilePlan planned, PlanCheck check)
    {
        List<string> obstacles = [.. check.Drift];
        if (!run.Has(AllowLoss))
        {
            obstacles.AddRange(check.Losses.Select(loss => planned.Files.About(loss.Topic, $"It {loss.Cost}. If that is meant, add {AllowLoss.Name}.")));
        }

        if (!run.Has(AllowShrinking))
        {
            obstacles.AddRange(new MassRemoval(planned).FindObstacles());
        }

        return obstacles;
    }
}
