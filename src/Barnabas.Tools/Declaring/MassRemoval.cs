using Barnabas.Operations.Declaring;

namespace Barnabas.Tools.Declaring;

/// <summary>Finds removals so large that a file may be cut off, or be mistaken for another with its name. Pure.</summary>
internal sealed class MassRemoval(FilePlan planned)
{
    public const string Flag = "--allow-mass-removal";

    /// <summary>So many removals are an ordinary edit.</summary>
    private const int Few = 5;

    private const string Things = "teams, rights, users, quotas and rules";

    private readonly FileOwners _owners = planned.Owners;

    /// <summary>What the cluster has and only the run's files have declared, by its claim.</summary>
    private readonly Dictionary<ulong, Subject> _owned = planned.Holdings.Revocable.Concat(planned.Holdings.Teams)
        .Where(thing => planned.Owners.Owns(thing.Claim))
        .ToDictionary(static thing => thing.Claim, static thing => thing.Subject);

    public IEnumerable<string> FindObstacles()
    {
        foreach (FileOwner file in _owners.Files.Where(static file => file.Path is not null))
        {
            Removal removal = RemovalOf(file.Recorded);
            if (removal.IsTooLarge(least: 1) || LosesSection(removal))
            {
                yield return $"{file.Path} takes back {removal} of the owner {file.Name}. Is the file cut off? "
                    + $"If another file has that name too, add a line 'owner: NAME'. If the removal is meant, add {Flag}.";
            }
        }

        // Deleting a file is an ordinary edit, unless most of the folder goes.
        foreach (FolderOwner folder in _owners.Folders.Where(static folder => folder.Files.Exists(static file => file.Path is null)))
        {
            Removal removal = RemovalOf(folder.Files.SelectMany(static file => file.Recorded));
            if (removal.IsTooLarge(least: 1))
            {
                yield return $"The folder {folder.Path} takes back {removal} of the owner {folder.Name}. Are files missing? "
                    + $"If another folder has that name too, add --owner NAME. If the removal is meant, add {Flag}.";
            }
        }

        if (CountUnclaimed() is > Few and var count)
        {
            yield return $"The plan removes {count} ACLs and settings that were added by hand. Declare them, or add {Flag}.";
        }
    }

    /// <summary>Each kind of subject counts by itself too, because a file that is cut off loses whole sections.</summary>
    private static bool LosesSection(Removal removal)
    {
        foreach (var owned in removal.Owned.GroupBy(static subject => subject.Kind))
        {
            var section = new Removal([.. owned], [.. owned.Where(removal.Dropped.Contains)]);
            if (section.IsTooLarge(least: owned.Key == Subject.TeamKind ? 1 : 2))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>A subject that any of the run's files declares is not dropped, so it may move between files.</summary>
    private Removal RemovalOf(IEnumerable<ulong> recorded)
    {
        HashSet<Subject> owned = [];
        HashSet<Subject> kept = [];
        foreach (ulong claim in recorded.Where(_owned.ContainsKey))
        {
            owned.Add(_owned[claim]);
            if (_owners.Declared.Contains(claim))
            {
                kept.Add(_owned[claim]);
            }
        }

        return new Removal(owned, [.. owned.Except(kept)]);
    }

    private int CountUnclaimed()
    {
        ClusterPlan plan = planned.Plan;
        int acls = plan.WithdrawnAcls.Count(acl => planned.IsByHand(Subject.Acl(acl)));
        int settings = plan.Settings.Withdrawn.Count(one => planned.IsByHand(Subject.OfSetting(one.Subject, one.Key), one.Key));
        int limits = plan.Quotas.Withdrawn.Count(one => planned.IsByHand(Subject.Quota(one.Subject), one.Key));
        return acls + settings + limits;
    }

    private sealed record Removal(HashSet<Subject> Owned, HashSet<Subject> Dropped)
    {
        /// <param name="least">From how many subjects on the loss of all is suspicious.</param>
        public bool IsTooLarge(int least)
        {
            bool dropsAll = Dropped.Count == Owned.Count && Dropped.Count >= least;
            bool dropsMost = Dropped.Count > Few && Dropped.Count > Owned.Count / 2;
            return dropsAll || dropsMost;
        }

        public override string ToString() => $"{Dropped.Count} of the {Owned.Count} {Things}";
    }
}
