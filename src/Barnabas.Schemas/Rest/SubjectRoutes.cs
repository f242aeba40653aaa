using System.Globalization;
using System.Text.Json;
using Barnabas.Schemas.Registry;

namespace Barnabas.Schemas.Rest;

/// <summary>The routes under <c>/subjects</c> and <c>/compatibility</c>, and the list of contexts.</summary>
internal static class SubjectRoutes
{
    public static RegistryDecision List(Exchange call) => call.List(call.PageOfSubjects<string>(
        defaultPrefix: ":*:", subject => call.Target.Shows(subject.LiveCount == 0) ? [subject.Name.ToString()] : []));

    public static RegistryDecision Contexts(Exchange call)
    {
        var visible = call.Catalog.Contexts().Where(context => context != SubjectName.DefaultContext
            && call.Catalog.StartingWith(new SubjectName(context, "")).Any(subject => call.Permissions.MaySee(subject.Name)));
        string prefix = call.Target["contextPrefix"] ?? "";
        return call.List(
            call.Target.Page(visible.Prepend(SubjectName.DefaultContext).Where(context => context.StartsWith(prefix, StringComparison.Ordinal))));
    }

    public static RegistryDecision Versions(Exchange call, string name)
    {
        var subject = Existing(call, Allowed(call, name, RegistryOperation.Describe), call.Target.Flag("deleted") || call.Target.Flag("deletedOnly"));
        return call.List(call.Target.Page(subject.Versions.Where(version => call.Target.Shows(version.Deleted)).Select(version => version.Version)));
    }

    public static RegistryDecision Version(Exchange call, string name, string version) => call.Version(Find(call, name, version, call.Target.Flag("deleted")));

    public static RegistryDecision Text(Exchange call, string name, string version) => call.Text(Find(call, name, version, call.Target.Flag("deleted")));

    public static RegistryDecision ReferencedBy(Exchange call, string name, string version)
    {
        var referrers = call.Catalog.ReferrersOf(Find(call, name, version, includeDeleted: version is not ("latest" or "-1")))
            .Where(referrer => call.Target.Shows(referrer.Deleted) && call.Permissions.MaySee(referrer.Subject));
        return call.List(call.Target.Page(referrers.Select(referrer => referrer.Id).Distinct().Order()));
    }

    public static RegistryDecision WithMetadata(Exchange call, string name)
    {
        bool includeDeleted = call.Target.Flag("deleted");
        var subject = Existing(call, Allowed(call, name, RegistryOperation.Describe), includeDeleted);
        var (keys, values) = (call.Target.All("key"), call.Target.All("value"));
        if (keys.Length != values.Length)
        {
            throw new RegistryException(RegistryErrorCode.BadRequest, "Each parameter 'key' needs a parameter 'value'.");
        }

        return call.Version(subject.NewestFirst(includeDeleted)
            .FirstOrDefault(version => DataContracts.HasProperties(version.Content.Metadata, keys.Zip(values)))
            ?? throw new RegistryException(RegistryErrorCode.SchemaNotFound, $"Schema not found: no version of '{subject.Name}' has this metadata."));
    }

    public static RegistryDecision LookUp(Exchange call, string name)
    {
        bool includeDeleted = call.Target.Flag("deleted");
        var subject = Existing(call, Allowed(call, name, RegistryOperation.Describe), includeDeleted);
        var proposal = Propose(call, subject.Name, call.ReadBody());
        return call.Version(proposal.Matches(includeDeleted).FirstOrDefault() ?? throw proposal.NotFound());
    }

    public static RegistryDecision Register(Exchange call, string name)
    {
        // WRITE implies DESCRIBE unless that is denied, and both the response and a refusal tell about earlier versions.
        var subject = Allowed(call, name, RegistryOperation.Write);
        call.Permissions.Demand(RegistryOperation.Describe, subject);
        if (!call.Catalog[subject].Exists(includeDeleted: true))
        {
            subject.Validate(mayBeContext: false);
        }

        // Clients send 0 or -1 for an id or a version that they do not have.
        var body = call.ReadBody();
        var (version, record) = new Registration(call.State, call.Parser, Propose(call, subject, body)).Decide(
            body.Number("id") is > 0 and int id ? id : null,
            body.Number("version") is > 0 and int number ? number : null,
            Guid.TryParse(body.Text("guid"), out var guid) ? guid : null,
            body.Flag("deleted") ?? false);
        return call.Version(version) with { Records = record is null ? [] : [record] };
    }

    /// <summary>Checks a schema against one version, or as a registration would if <paramref name="version"/> is null.</summary>
    public static RegistryDecision CheckCompatibility(Exchange call, string name, string? version)
    {
        var subject = Allowed(call, name, RegistryOperation.Describe);
        int? number = version is null ? null : ParseVersion(version);
        var old = number is null ? null : call.Catalog[subject].Find(number.Value, includeDeleted: false);
        if (old is null && number > 0)
        {
            throw RegistryException.VersionNotFound(number.Value);
        }

        var proposal = Propose(call, subject, call.ReadBody());
        bool isKnown = proposal.Matches(includeDeleted: false).Any();
        if (!isKnown && proposal.FindEqual(proposal.Completed) is null)
        {
            proposal.Validate();
        }

        var check = new CompatibilityCheck(call.State, call.Parser, proposal);
        var reasons = old is not null ? check.Against(old) : isKnown ? [] : check.AgainstSubject();
        return call.Object(json =>
        {
            json.WriteBoolean("is_compatible", reasons.Count == 0);
            if (call.Target.Flag("verbose"))
            {
                json.WriteStartArray("messages");
                foreach (string reason in reasons)
                {
                    json.WriteStringValue(reason);
                }

                json.WriteEndArray();
            }
        });
    }

    public static RegistryDecision Delete(Exchange call, string name)
    {
        var (versions, records) = Deletion.OfSubject(call.State, Allowed(call, name, RegistryOperation.Delete), call.Target.Flag("permanent"));
        return call.List(versions) with { Records = [.. records] };
    }

    public static RegistryDecision DeleteVersion(Exchange call, string name, string version)
    {
        var (number, records) =
            Deletion.OfVersion(call.State, Allowed(call, name, RegistryOperation.Delete), ParseVersion(version), call.Target.Flag("permanent"));
        return call.Value(json => json.WriteNumberValue(number)) with { Records = [.. records] };
    }

    private static SubjectName Allowed(Exchange call, string name, RegistryOperation operation)
    {
        var subject = Resolve(call, name);
        call.Permissions.Demand(operation, subject);
        return subject;
    }

    /// <summary>Follows an alias. A refusal names its target only to a caller who may see the alias.</summary>
    private static SubjectName Resolve(Exchange call, string name)
    {
        var (named, subject) = (call.Target.Qualify(name), call.Subject(name));
        if (named != subject && !call.Permissions.MaySee(subject))
        {
            call.Permissions.Demand(RegistryOperation.Describe, named);
        }

        return subject;
    }

    private static Subject Existing(Exchange call, SubjectName name, bool includeDeleted) =>
        call.Catalog[name] is var subject && subject.Exists(includeDeleted) ? subject : throw RegistryException.SubjectNotFound(name);

    private static SchemaVersion Find(Exchange call, string name, string version, bool includeDeleted)
    {
        var subject = Resolve(call, name);
        int number = ParseVersion(version);
        call.Permissions.DemandReading(subject, number);
        return Existing(call, subject, includeDeleted).Find(number, includeDeleted) ?? throw RegistryException.VersionNotFound(number);
    }

    private static int ParseVersion(string text) => text switch
    {
        _ when text == "-1" || text.Equals("latest", StringComparison.OrdinalIgnoreCase) => SchemaVersion.Latest,
        _ when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number > 0 => number,
        _ => throw new RegistryException(
            RegistryErrorCode.InvalidVersion, $"The version '{text}' is not valid. Use a number from 1 to {int.MaxValue}, or \"latest\"."),
    };

    private static Proposal Propose(Exchange call, SubjectName subject, JsonElement body)
    {
        SchemaContent sent;
        try
        {
            sent = SchemaContent.Read(body, subject.Context);
            DataContracts.ValidateMetadata(sent.Metadata);
            DataContracts.ValidateRuleSet(sent.RuleSet);
        }
        catch (JsonException failure)
        {
            throw RegistryException.InvalidSchema(failure.Message);
        }

        return new Proposal(call.State, call.Parser, call.Permissions, subject, sent, call.Target.Flag("normalize"), call.Cancellation);
    }
}
