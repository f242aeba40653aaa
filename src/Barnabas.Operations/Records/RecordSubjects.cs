using Barnabas.Schemas.Remote;
using SubjectName = Barnabas.Schemas.Registry.SubjectName;

namespace Barnabas.Operations.Records;

/// <summary>
/// Applies the encryption rules of subjects that are not named after the topic alone, as with <c>TopicRecordNameStrategy</c>.
/// Its methods throw like those of <see cref="RuleCheck"/>, and need no further rights either. Immutable.
/// </summary>
internal sealed class RecordSubjects(RegistryClient registry, string topic, string ownSubject, CancellationToken cancellation)
{
    private const int MaxSubjects = 100;

    /// <summary>Checks the latest versions that protect a codec's records, because a rule may be newer than its schema.</summary>
    public async Task CheckAsync(SchemaCodec codec)
    {
        string? type = codec.Message ?? codec.Schema.Name;
        string[] subjects = type is null ? [] : [$"{topic}-{type}"];
        if (codec.Subject is null)
        {
            // Subjects with equal schemas share an id, so those of other topics count only if no subject is closer.
            string[] holders = await HoldersAsync(codec, type).ConfigureAwait(false);
            if (!holders.Any(holder => BareName(holder) == ownSubject || subjects.Contains(BareName(holder))))
            {
                string[] named = Array.FindAll(holders, holder => BareName(holder) == type);
                subjects = [.. subjects, .. named is [] ? holders : named];
            }
        }

        foreach (string subject in subjects.Take(MaxSubjects))
        {
            await new RuleCheck(registry, subject, cancellation).CheckLatestAsync().ConfigureAwait(false);
        }
    }

    /// <summary>A value without a schema could have any of the topic's types, so this checks the subjects of all of them.</summary>
    /// <param name="hasType">Tells <c>orders-Customer</c> from <c>orders-eu-Customer</c>, which belongs to another topic.</param>
    public async Task CheckAllAsync(Func<RemoteSchema, string, bool> hasType)
    {
        string prefix = $"{topic}-";
        string[] listed = await ListAsync($"/subjects?subjectPrefix={RegistryClient.Escape(prefix)}").ConfigureAwait(false);

        // Older registries ignore the prefix. A subject that ends with -key or -value is named after a topic alone.
        var candidates = listed.Where(subject => BareName(subject).StartsWith(prefix, StringComparison.Ordinal)
            && SubjectName.Parse(subject).Topic == subject);
        foreach (string subject in candidates.Take(MaxSubjects))
        {
            try
            {
                RemoteVersion latest = await registry.GetVersionAsync(subject, RegistryClient.Latest, cancellation).ConfigureAwait(false);
                if (latest.Source.Rules.Any(static rule => rule.Encrypts)
                    && hasType(await registry.GetAsync(latest, cancellation).ConfigureAwait(false), BareName(subject)[prefix.Length..]))
                {
                    await new RuleCheck(registry, subject, cancellation).CheckAsync(latest.Source).ConfigureAwait(false);
                }
            }
            catch (RegistryException e) when (e.IsNotFound || e.Status == 403)
            {
                // A rule that the registry does not show to the writer stops nothing.
            }
        }
    }

    private static string BareName(string subject) => SubjectName.Parse(subject).Name;

    /// <summary>Includes soft-deleted versions. Registries list no subjects for a GUID, so the type's name stands in for them.</summary>
    private async Task<string[]> HoldersAsync(SchemaCodec codec, string? type)
    {
        if (!codec.Id.IsGuid)
        {
            return await ListAsync($"/schemas/ids/{codec.Id}/subjects?deleted=true&subject={RegistryClient.Escape(ownSubject)}")
                .ConfigureAwait(false);
        }

        return type is null ? [] : [type];
    }

    /// <summary>Empty if the registry lacks the route, or does not show the list to the writer.</summary>
    private async Task<string[]> ListAsync(string path)
    {
        try
        {
            return await registry.SendAsync("GET", path, null, static json => json.AsArray().GetValues<string>().ToArray(), cancellation)
                .ConfigureAwait(false);
        }
        catch (RegistryException e) when (!e.IsRetriable)
        {
            return [];
        }
    }
}
