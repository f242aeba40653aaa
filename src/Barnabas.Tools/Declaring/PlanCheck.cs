using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Operations.Access;
using Barnabas.Operations.Declaring;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary>Finds everything that speaks against a plan, before its first change. Used once.</summary>
internal sealed class PlanCheck(Invocation run, AdminClient admin, FilePlan planned, bool isDryRun)
{
    private readonly ClusterFiles _files = planned.Files;
    private readonly ClusterPlan _plan = planned.Plan;
    private readonly ClusterState _state = planned.State;
    private readonly HashSet<string> _refusedTopics = [];

    /// <summary>What is wrong with the files.</summary>
    public List<string> Mistakes { get; } = [];

    /// <summary>Changes by hand that no run can take back. They stop a run, but to a dry run they are differences.</summary>
    public List<string> Drift { get; } = [];

    /// <summary>What the changes of topics can cost.</summary>
    public List<TopicLoss> Losses { get; } = [];

    /// <summary>What could not be checked.</summary>
    public List<string> Notes { get; } = [];

    private string CallerName => planned.Caller.Principal ?? "The caller";

    /// <param name="changes">The plan's lines.</param>
    public async Task RunAsync(List<PlannedChange> changes)
    {
        CheckRivals(changes);
        CheckNamesakes();
        CheckShapes();
        CheckRights();
        await CheckAccessAsync().ConfigureAwait(false);

        var validation = new ClusterValidation(run, admin, planned, Refuse) { IsDryRun = isDryRun };
        await validation.RunAsync().ConfigureAwait(false);
        if (validation.Unvalidated.Count > 0)
        {
            Notes.Add($"The cluster has not validated {Wording.Count(validation.Unvalidated.Count, "change")}, because that needs the right "
                + "to make a change. The run with --yes validates all changes before the first.");
        }

        Losses.AddRange(await new PlanLosses(run, admin, _state, _plan).FindAsync(_refusedTopics).ConfigureAwait(false));
        Losses.AddRange(planned.LostTopics.Select(static name => new TopicLoss(
            Subject.Topic(name), $"was deleted ('barnabas undo {name}' restores it from a backup), and would come back empty")));
    }

    private void Refuse(Subject subject, string reason)
    {
        Mistakes.Add(_files.About(subject, reason));
        if (subject.Kind == Subject.TopicKind)
        {
            _refusedTopics.Add(subject.Name);
        }
    }

    /// <summary>Refuses to change what another owner declares.</summary>
    private void CheckRivals(List<PlannedChange> changes)
    {
        Dictionary<ulong, string> others = planned.Owners.Others;
        foreach (PlannedChange change in changes.Where(static change => change.Action is PlannedChange.Change or PlannedChange.Remove))
        {
            if (others.TryGetValue(Claims.On(change.Subject, change.Key), out string? owner))
            {
                Refuse(change.Subject, $"The owner {owner} declares it otherwise. Keep it in one file, and apply both files together.");
            }
        }

        foreach (Holding team in _files.Prefixes.Select(Holdings.TeamOf))
        {
            if (others.TryGetValue(team.Claim, out string? owner))
            {
                string remedy = OwnerNames.FoldersAbove(owner).FirstOrDefault() is { } folder
                    ? $"If you have renamed the folder, add --owner {folder}."
                    : $"If you have renamed the file, add the line 'owner: {owner}'.";
                Refuse(team.Subject, $"The owner {owner} declares that team. {remedy} To move the team, apply both files together.");
            }
        }
    }

    private void CheckNamesakes()
    {
        foreach (var (file, other) in planned.Owners.Namesakes)
        {
            string remedy = OwnerNames.FoldersAbove(other).FirstOrDefault() is { } folder
                ? $"apply its whole folder with --owner {folder}"
                : "first apply it once by itself";
            Mistakes.Add($"{file.Path} would be the new owner {file.Name}, but the owner {other} declares some of the same. "
                + $"If that is the same file, {remedy}. Otherwise add a line 'owner: NAME' with another name.");
        }
    }

    private void CheckShapes()
    {
        foreach (ShapeMismatch mismatch in ShapeMismatch.In(planned))
        {
            (mismatch.IsByHand ? Drift : Mistakes).Add(_files.About(mismatch.Topic, mismatch.Reason));
        }
    }

    private void CheckRights()
    {
        foreach (string topic in _state.HiddenTopics.Order(StringComparer.Ordinal))
        {
            Refuse(Subject.Topic(topic), $"{CallerName} may not describe it, and needs {(isDryRun ? "Describe and DescribeConfigs" : "All")} on the topic.");
        }

        if (!isDryRun && ApplyRights.MissingFor(planned).ToArray() is [_, ..] missing)
        {
            Mistakes.Add($"{CallerName} needs {string.Join(" and ", missing)} on the cluster for this plan.");
        }
    }

    private async Task CheckAccessAsync()
    {
        if (_state.Acls is null && _plan.NewAcls is [var first, ..])
        {
            Refuse(Subject.Acl(first), "The cluster has no authorizer, so it has no ACLs and no teams. Set authorizer.class.name on every node.");
        }

        bool matchesRanges = await new AccessChanges(admin, run.Cancellation).AppliesRangesAsync(_plan.NewAcls.Concat(_state.Acls ?? []))
            .ConfigureAwait(false);
        ClusterFiles.OddAcls.Report(_plan.NewAcls.Except(_files.Forced), matchesRanges, (acl, mistake) => Refuse(Subject.Acl(acl), mistake));
        foreach (AclBinding acl in _plan.NewAcls.Where(static acl => acl.ResourceName == "" || !acl.Principal.Contains(':', StringComparison.Ordinal)))
        {
            Refuse(Subject.Acl(acl), "An ACL needs a name, and a principal such as User:alice.");
        }

        foreach (string entity in _plan.Quotas.Changes.Keys.Except(_state.Quotas.Keys))
        {
            if (AccessChanges.MistakeIn(QuotaPlan.EntityOf(entity), QuotaPlan.Default) is { } mistake)
            {
                Refuse(Subject.Quota(entity), mistake);
            }
        }

        Mistakes.AddRange(new LockOuts(planned, matchesRanges).Find());
    }
}
