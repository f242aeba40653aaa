using System.Globalization;
using Barnabas.Schemas.Registry;

namespace Barnabas.Schemas.Rest;

/// <summary>The routes under <c>/schemas</c>.</summary>
internal static class SchemaRoutes
{
    public const int MaxListedSchemas = 1000;

    public static RegistryDecision List(Exchange call)
    {
        bool latestOnly = call.Target.Flag("latestOnly");
        var page = call.PageOfSubjects(
            defaultPrefix: "",
            subject => latestOnly
                ? subject.NewestFirst(includeDeleted: true).Where(version => call.Target.Shows(version.Deleted)).Take(1)
                : subject.Versions.Where(version => call.Target.Shows(version.Deleted)),
            MaxListedSchemas);
        return call.List(page, (json, version) =>
        {
            json.WriteStartObject();
            call.WriteVersion(json, version);
            json.WriteEndObject();
        });
    }

    public static RegistryDecision ById(Exchange call, string id)
    {
        var (version, isFinal) = Find(call, id);
        bool fetchMaxId = call.Target.Flag("fetchMaxId");
        var decision = call.Object(json =>
        {
            call.WriteSchema(json, version);
            if (fetchMaxId)
            {
                json.WriteNumber("maxId", call.State.Ids.HighestIn(version.Subject.Context));
            }
        });
        return decision with { SafeWhenBehind = isFinal && !fetchMaxId };
    }

    public static RegistryDecision TextById(Exchange call, string id)
    {
        var (version, isFinal) = Find(call, id);
        return call.Text(version) with { SafeWhenBehind = isFinal };
    }

    public static RegistryDecision ByGuid(Exchange call, string guid)
    {
        var version = (Guid.TryParse(guid, out var parsed) ? call.Permissions.DemandOneOf(call.Catalog.WithGuid(parsed).All()) : null)
            ?? throw new RegistryException(RegistryErrorCode.SchemaNotFound, $"Schema {guid} not found");
        return call.Object(json => call.WriteSchema(json, version)) with { SafeWhenBehind = true };
    }

    public static RegistryDecision SubjectsById(Exchange call, string id) =>
        call.List(call.Target.Page(Holders(call, id).Select(version => version.Subject.ToString()).Distinct()));

    public static RegistryDecision VersionsById(Exchange call, string id) => call.List(call.Target.Page(Holders(call, id)), (json, version) =>
    {
        json.WriteStartObject();
        json.WriteString("subject", version.Subject.ToString());
        json.WriteNumber("version", version.Version);
        json.WriteEndObject();
    });

    private static IEnumerable<SchemaVersion> Holders(Exchange call, string id)
    {
        var found = Find(call, id).Version;
        return call.Catalog.WithId(found.Subject.Context, found.Id)
            .All().Where(version => call.Target.Shows(version.Deleted) && call.Permissions.MaySee(version.Subject));
    }

    /// <summary>A version with the id, and whether later records would lead to the same schema.</summary>
    private static (SchemaVersion Version, bool IsFinal) Find(Exchange call, string text)
    {
        if (!int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int id))
        {
            throw new RegistryException(RegistryErrorCode.NoSuchRoute, "HTTP 404 Not Found");
        }

        string name = call.Target["subject"] ?? "";
        var subject = call.Subject(name);
        var versions = call.Catalog.WithId(subject.Context, id);
        var named = versions.Under(subject);

        // A topic may still have records from before its subject became an alias into another context.
        var own = call.Target.Qualify(name);
        if (named is null && own.Context != subject.Context
            && call.Catalog.WithId(own.Context, id).Under(own) is { } earlier && call.Permissions.MaySee(own))
        {
            return (earlier, false);
        }

        // Deserializers that know nothing of contexts send their topic's subject, which may be in any of them.
        bool mayBeElsewhere = named is null && !subject.IsContext && call.Target.Context is null && subject == new SubjectName(SubjectName.DefaultContext, name)
            && call.Catalog.Contexts().Any(context => context != SubjectName.DefaultContext);
        if (mayBeElsewhere && FindInOtherContext(call, name, id) is { } elsewhere)
        {
            return (elsewhere, false);
        }

        if (call.Catalog.IsAmbiguous(subject.Context, id))
        {
            // The caller's subject tells best which schema is meant. This order is the same before and after compaction.
            var meant = call.Permissions.DemandOneOf(versions.All().OrderBy(version => (version.Subject != subject, version.Deleted, -version.Sequence)))
                ?? throw NotFound(id);
            return (meant, meant.Subject == subject && !meant.Deleted);
        }

        // Thousands of subjects can share an id, and the caller probably has the right on the one that it names.
        var found = named is not null && call.Permissions.MaySee(subject) ? named : call.Permissions.DemandOneOf(versions.All()) ?? throw NotFound(id);
        return (found, !mayBeElsewhere);
    }

    private static SchemaVersion? FindInOtherContext(Exchange call, string name, int id)
    {
        SchemaVersion[] found =
        [
            .. call.Catalog.Contexts().Select(context => call.Catalog.WithId(context, id).Under(new SubjectName(context, name)))
                .OfType<SchemaVersion>().Where(version => call.Permissions.MaySee(version.Subject)).DistinctBy(version => version.Schema.Guid).Take(2),
        ];
        return found is [var one, var other]
            ? throw new RegistryException(
                RegistryErrorCode.SchemaNotFound,
                $"Id {id} stands for different schemas in the subjects '{one.Subject}' and '{other.Subject}'. Add /contexts/{{context}} to the registry's URL.")
            : found.FirstOrDefault();
    }

    private static RegistryException NotFound(int id) => new(RegistryErrorCode.SchemaNotFound, $"Schema {id} not found");
}
