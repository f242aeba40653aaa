using System.Text.Json;
using System.Text.Json.Serialization;
using Barnabas.Protocol.Errors;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Subjects;

/// <summary>The API calls of the subject pages. They use only the registry's REST API, so they work with any registry. Stateless.</summary>
internal static class SubjectApi
{
    /// <summary>Each schema that refers to a version costs a call to the registry.</summary>
    private const int MaxReferrers = 50;

    private const int SchemasPerPage = 200;

    private const string DefaultType = "AVRO";

    /// <summary>Lists the subjects of all contexts.</summary>
    private const string Everywhere = "subjectPrefix=%3A%2A%3A";

    public static async Task<object> ListAsync(ApiCall call)
    {
        var registry = new UserRegistry(call);
        var live = (await registry.GetAsync<string[]>($"/subjects?{Everywhere}")).ToHashSet();
        string[] all = await registry.GetAsync<string[]>($"/subjects?{Everywhere}&deleted=true");
        return new Fields
        {
            ["subjects"] = all.Union(live).Select(name => new Fields { ["name"] = name, ["isDeleted"] = !live.Contains(name) }),
            ["level"] = (await registry.FindSettingAsync<Settings>("/config"))?.CompatibilityLevel,
            ["mode"] = (await registry.FindSettingAsync<Settings>("/mode"))?.Mode,
        };
    }

    /// <summary>A call of its own, because the registry sends the text of each schema along, which is too much for every refresh.</summary>
    public static async Task<object> ListLatestAsync(ApiCall call)
    {
        var registry = new UserRegistry(call);
        Dictionary<string, object> latest = [];
        for (int offset = 0; ; offset += SchemasPerPage)
        {
            var page = await registry.GetAsync<StoredVersion[]>($"/schemas?{Everywhere}&latestOnly=true&offset={offset}&limit={SchemasPerPage}");
            int before = latest.Count;
            foreach (var version in page)
            {
                latest[version.Subject] = new Fields
                {
                    ["subject"] = version.Subject,
                    ["version"] = version.Version,
                    ["id"] = version.Id,
                    ["type"] = version.SchemaType ?? DefaultType,
                };
            }

            // A registry that ignores the offset repeats its first page.
            if (page.Length < SchemasPerPage || latest.Count == before)
            {
                return latest.Values;
            }
        }
    }

    public static async Task<object> DescribeAsync(ApiCall call)
    {
        var registry = new UserRegistry(call);
        string subject = UserRegistry.Segment(call["subject"]);
        int[] live = await registry.FindAsync<int[]>($"/subjects/{subject}/versions") ?? [];
        int[] all = await registry.GetAsync<int[]>($"/subjects/{subject}/versions?deleted=true");
        var config = await registry.FindSettingAsync<Settings>($"/config/{subject}");
        string? level = config?.CompatibilityLevel, mode = (await registry.FindSettingAsync<Settings>($"/mode/{subject}"))?.Mode;
        return new Fields
        {
            ["versions"] = all.Union(live).Order().Select(version => new Fields
            {
                ["version"] = version,
                ["isDeleted"] = !live.Contains(version),
            }),
            ["level"] = new Fields
            {
                ["value"] = level ?? (await InheritedAsync("config"))?.CompatibilityLevel,
                ["isOwn"] = level is not null,
            },
            ["mode"] = new Fields { ["value"] = mode ?? (await InheritedAsync("mode"))?.Mode, ["isOwn"] = mode is not null },
            ["alias"] = config?.Alias,
            ["topic"] = await TopicOfAsync(call, call["subject"]),
        };

        Task<Settings?> InheritedAsync(string path) => registry.FindSettingAsync<Settings>($"/{path}/{subject}?defaultToGlobal=true");
    }

    public static async Task<object> DescribeVersionAsync(ApiCall call)
    {
        var version = await new UserRegistry(call).GetAsync<StoredVersion>($"{VersionPath(call)}?deleted=true");
        var (type, references) = (version.SchemaType ?? DefaultType, version.References ?? []);
        return new Fields
        {
            ["version"] = version.Version,
            ["id"] = version.Id,
            ["guid"] = version.Guid,
            ["type"] = type,
            ["schema"] = version.Schema,
            ["references"] = references,
            ["metadata"] = version.Metadata,
            ["ruleSet"] = version.RuleSet,
        };
    }

    /// <summary>The versions that refer to one. The registry names only the ids of their schemas.</summary>
    public static async Task<object> ListReferrersAsync(ApiCall call)
    {
        var registry = new UserRegistry(call);
        int[] ids = await registry.FindAsync<int[]>($"{VersionPath(call)}/referencedby") ?? [];
        List<Referrer> referrers = [];
        int unlisted = Math.Max(ids.Length - MaxReferrers, 0);
        foreach (int id in ids.Take(MaxReferrers))
        {
            var found = await registry.FindAsync<Referrer[]>($"/schemas/ids/{id}/versions?subject={UserRegistry.Segment(call["subject"])}") ?? [];
            referrers.AddRange(found);
            unlisted += found is [] ? 1 : 0;
        }

        return new Fields { ["referrers"] = referrers, ["unlisted"] = unlisted };
    }

    /// <summary>Checks as a registration would: against the versions that the subject's level names.</summary>
    public static async Task<object> CheckAsync(ApiCall call)
    {
        string target = $"/compatibility/subjects/{UserRegistry.Segment(call["subject"])}/versions?verbose=true";
        var verdict = await new UserRegistry(call).SendAsync<Verdict>("POST", target, await call.ReadAsync<Draft>());
        return new Fields { ["isCompatible"] = verdict.IsCompatible, ["reasons"] = verdict.Messages ?? [] };
    }

    /// <summary>A registry also reports success for the text of an earlier version, so the response says which version is the latest.</summary>
    public static async Task<object> RegisterAsync(ApiCall call)
    {
        var registry = new UserRegistry(call);
        string subject = $"/subjects/{UserRegistry.Segment(call["subject"])}";
        Draft draft = await call.ReadAsync<Draft>();
        var before = await registry.FindAsync<StoredVersion>($"{subject}/versions/latest");
        int id = (await registry.SendAsync<Registered>("POST", $"{subject}/versions", draft)).Id;
        var latest = await registry.FindAsync<StoredVersion>($"{subject}/versions/latest");
        int? version = latest is null || latest.Id == id
            ? latest?.Version
            : (await registry.FindAsync<Referrer[]>($"/schemas/ids/{id}/versions?subject={UserRegistry.Segment(call["subject"])}"))
                ?.LastOrDefault(use => use.Subject == latest.Subject)?.Version;
        bool isNew = before is null || version > before.Version;
        return new Fields { ["id"] = id, ["version"] = version, ["latestVersion"] = latest?.Version, ["isNew"] = isNew };
    }

    /// <summary>Deletes a version, or without that parameter the subject.</summary>
    public static async Task DeleteAsync(ApiCall call)
    {
        string path = call.Number("version") is null ? $"/subjects/{UserRegistry.Segment(call["subject"])}" : VersionPath(call);
        await new UserRegistry(call).SendAsync<JsonElement>("DELETE", (await call.ReadAsync<Deletion>()).IsPermanent ? $"{path}?permanent=true" : path);
    }

    public static Task SetLevelAsync(ApiCall call) => SetAsync(call, "config", "compatibility");

    public static Task SetModeAsync(ApiCall call) => SetAsync(call, "mode", "mode");

    private static async Task SetAsync(ApiCall call, string path, string member)
    {
        var change = await call.ReadAsync<Change>();
        string target = change.Subject is null ? $"/{path}" : $"/{path}/{UserRegistry.Segment(change.Subject)}";
        var body = change.Value is null ? null : new Dictionary<string, string> { [member] = change.Value };
        await new UserRegistry(call).SendAsync<JsonElement>(body is null ? "DELETE" : "PUT", target, body);
    }

    private static string VersionPath(ApiCall call) => call.Number("version") is > 0 and int version
        ? $"/subjects/{UserRegistry.Segment(call["subject"])}/versions/{version}"
        : throw new Refusal("The parameter version must be 1 or more.");

    /// <summary>Serializers name a subject after its topic, followed by a dash and "key", "value" or the record's name.</summary>
    private static async Task<string?> TopicOfAsync(ApiCall call, string subject) => subject.LastIndexOf('-') is > 0 and var dash
        && (await call.Session.Brokers.MetadataAsync([subject[..dash]])).Topics is [{ ErrorCode: ErrorCode.None } topic] ? topic.Name : null;

    internal sealed record Reference(string Name, string Subject, int Version);

    internal sealed record Draft(string Schema, string SchemaType, Reference[] References);

    /// <summary>A null subject stands for all subjects, and a null value removes the setting.</summary>
    internal sealed record Change(string? Subject, string? Value);

    internal sealed record Deletion(bool IsPermanent);

    internal sealed record Settings(string? CompatibilityLevel, string? Mode, string? Alias);

    internal sealed record StoredVersion(
        string Subject, int Version, int Id, string? Guid, string? SchemaType, string Schema, Reference[]? References,
        JsonElement? Metadata, JsonElement? RuleSet);

    internal sealed record Referrer(string Subject, int Version);

    internal sealed record Registered(int Id);

    internal sealed record Verdict([property: JsonPropertyName("is_compatible")] bool IsCompatible, string[]? Messages);
}
