using System.Text.Json.Nodes;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using SubjectName = Barnabas.Schemas.Registry.SubjectName;

namespace Barnabas.Client.Schemas.Registry;

/// <summary>Looks for a schema without references in all subjects of a context, for which the API has no call. Stateless.</summary>
internal static class SchemaSearch
{
    private const int PageSize = 200;

    /// <summary>Returns true if a live version in the subject's context matches, or if the registry will not list them.</summary>
    public static async Task<bool> MayExistAsync(
        RegistryClient client, string subject, SchemaType type, Func<RemoteSchema, bool> matches, CancellationToken cancellation)
    {
        string context = SubjectName.PrefixOf(subject);
        string filter = context.Length == 0 ? "" : $"&subjectPrefix={RegistryClient.Escape(context)}";
        HashSet<(string?, int?)> seen = [];
        try
        {
            // Some registries send fewer versions than requested, and others all of them, whatever the offset.
            while (await client.SendAsync("GET", $"/schemas?offset={seen.Count}&limit={PageSize}{filter}", null, ReadNew, cancellation)
                .ConfigureAwait(false) is [_, ..] page)
            {
                if (Array.Exists(page, source => source.Type == type && source.References.Count == 0 && Matches(source, matches)))
                {
                    return true;
                }
            }

            return false;
        }
        catch (RegistryException e) when (!e.IsRetriable)
        {
            return true;
        }

        SchemaSource[] ReadNew(JsonNode versions) =>
        [
            .. versions.AsArray().OfType<JsonNode>()
                .Where(version => seen.Add(((string?)version["subject"], (int?)version["version"])))
                .Select(SchemaSource.FromJson),
        ];
    }

    private static bool Matches(SchemaSource source, Func<RemoteSchema, bool> matches)
    {
        try
        {
            return matches(new RemoteSchema(source, []));
        }
        catch (InvalidSchemaException)
        {
            return false;
        }
    }
}
