using System.Collections.Immutable;

namespace Barnabas.Schemas.Registry;

/// <summary>All subjects and versions, with the indexes that keep a request's cost logarithmic in their number. Immutable.</summary>
internal sealed record Catalog
{
    public static Catalog Empty { get; } = new();

    /// <summary>The subjects that have a version that is not deleted.</summary>
    public int LiveSubjectCount { get; private init; }

    /// <summary>The ids of all contexts.</summary>
    public int SchemaCount { get; private init; }

    public CatalogSize Size { get; private init; } = CatalogSize.Empty;

    private ImmutableSortedSet<Subject> Subjects { get; init; } =
        ImmutableSortedSet.Create<Subject>(Comparer<Subject>.Create((a, b) => a.Name.CompareTo(b.Name)));

    private VersionIndex Ids { get; init; } = VersionIndex.Empty;

    private VersionIndex Guids { get; init; } = VersionIndex.Empty;

    private VersionIndex Identities { get; init; } = VersionIndex.Empty;

    private VersionIndex Outlines { get; init; } = VersionIndex.Empty;

    private VersionIndex Referrers { get; init; } = VersionIndex.Empty;

    /// <summary>The ids that an earlier registry gave to more than one schema.</summary>
    private ImmutableHashSet<(string Context, int Id)> AmbiguousIds { get; init; } = [];

    /// <summary>The subject, which has no versions if it does not exist.</summary>
    public Subject this[SubjectName name]
    {
        get
        {
            Subjects.TryGetValue(Subject.Empty(name), out var subject);
            return subject;
        }
    }

    public VersionIndex.Matches WithId(string context, int id) => Ids.Find(context, (uint)id);

    public VersionIndex.Matches WithGuid(Guid guid) => Guids.Find("", SchemaGuid.ToNumber(guid));

    public VersionIndex.Matches WithIdentity(string context, UInt128 identity) => Identities.Find(context, identity);

    public VersionIndex.Matches WithOutline(string context, UInt128 outline) => Outlines.Find(context, outline);

    public IEnumerable<SchemaVersion> ReferrersOf(SchemaVersion version) => Referrers.Find(version.Subject.ToString(), (uint)version.Version).All();

    public bool IsAmbiguous(string context, int id) => !AmbiguousIds.IsEmpty && AmbiguousIds.Contains((context, id));

    /// <summary>The contexts that have subjects, in order.</summary>
    public IEnumerable<string> Contexts()
    {
        for (int i = 0; i < Subjects.Count; i = Seek(new SubjectName(Subjects[i].Name.Context + '\0', "")))
        {
            yield return Subjects[i].Name.Context;
        }
    }

    /// <summary>The subjects in the prefix's context whose names start with its name, in order, optionally from one of them on.</summary>
    public IEnumerable<Subject> StartingWith(SubjectName prefix, SubjectName? from = null)
    {
        int first = from is { } name ? Seek(name) : 0;
        foreach (string context in prefix.Context == SubjectName.AnyContext ? Contexts() : [prefix.Context])
        {
            for (int i = Math.Max(first, Seek(prefix with { Context = context })); i < Subjects.Count; i++)
            {
                var subject = Subjects[i];
                if (subject.Name.Context != context || !subject.Name.Name.StartsWith(prefix.Name, StringComparison.Ordinal))
                {
                    break;
                }

                yield return subject;
            }
        }
    }

    /// <summary>Adds a version, or replaces the one with its number.</summary>
    public Catalog Put(SchemaVersion version) => Remove(version.Subject, version.Version).Add(version);

    public Catalog Remove(SubjectName name, int number)
    {
        var subject = this[name];
        if (subject.Find(number, includeDeleted: true) is not { } version)
        {
            return this;
        }

        var ids = Ids.Remove(name.Context, (uint)version.Id, version);
        return Replace(subject, subject.Remove(version)) with
        {
            Ids = ids,
            Size = Size.Remove(version),
            SchemaCount = SchemaCount - (ids.Find(name.Context, (uint)version.Id).First is null ? 1 : 0),
            Guids = Guids.Remove("", SchemaGuid.ToNumber(version.Schema.Guid), version),
            Outlines = Outlines.Remove(name.Context, version.Schema.Outline, version),
            Identities = Identities.Remove(name.Context, version.Schema.Identity, version),
            Referrers =
                version.Content.References.Aggregate(Referrers, (index, to) => index.Remove(to.SubjectIn(name.Context).ToString(), (uint)to.Version, version)),
        };
    }

    private Catalog Add(SchemaVersion version)
    {
        string context = version.Subject.Context;
        var sibling = WithId(context, version.Id).First?.Schema;
        bool ambiguous = sibling is not null && sibling.Identity != version.Schema.Identity;
        if (sibling is not null && !ambiguous && sibling.Guid == version.Schema.Guid && sibling.Content.References.SequenceEqual(version.Content.References))
        {
            version = version with { Schema = sibling };
        }

        var subject = this[version.Subject];
        return Replace(subject, subject.Add(version)) with
        {
            Ids = Ids.Add(context, (uint)version.Id, version),
            Size = Size.Add(version),
            SchemaCount = SchemaCount + (sibling is null ? 1 : 0),
            AmbiguousIds = ambiguous ? AmbiguousIds.Add((context, version.Id)) : AmbiguousIds,
            Guids = Guids.Add("", SchemaGuid.ToNumber(version.Schema.Guid), version),
            Outlines = Outlines.Add(context, version.Schema.Outline, version),
            Identities = Identities.Add(context, version.Schema.Identity, version),
            Referrers = version.Content.References.Aggregate(Referrers, (index, to) => index.Add(to.SubjectIn(context).ToString(), (uint)to.Version, version)),
        };
    }

    private Catalog Replace(Subject before, Subject after) => this with
    {
        Subjects = after.Versions.IsEmpty ? Subjects.Remove(before) : Subjects.Remove(before).Add(after),
        LiveSubjectCount = LiveSubjectCount + Math.Sign(after.LiveCount) - Math.Sign(before.LiveCount),
    };

    private int Seek(SubjectName name) => Subjects.IndexOf(Subject.Empty(name)) is var index && index < 0 ? ~index : index;
}
