using Amazon.Runtime;
using Barnabas.Protocol.Configuration;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.ObjectStores;

/// <summary>
/// Credentials in the file that Aiven's <c>aws.credentials.file</c> names. Another program renews them, so the file is read for
/// each request. Thread-safe.
/// </summary>
internal sealed class FileCredentials(string path) : AWSCredentials
{
    private const string OptionalPrefix = "rsm.config.storage.";

    private volatile ImmutableCredentials? _last;

    public override ImmutableCredentials GetCredentials()
    {
        try
        {
            ImmutableCredentials current = Read();
            _last = current;
            return current;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException)
        {
            // The file may be empty or missing while it is renewed.
            return _last ?? throw new ObjectStoreException(
                StoreFault.AccessDenied, $"Could not read the credentials in {path}: {failure.Message}", failure);
        }
    }

    private ImmutableCredentials Read()
    {
        Dictionary<string, string> keys = JavaProperties.Parse(File.ReadAllBytes(path));
        return new ImmutableCredentials(Required("aws.access.key.id"), Required("aws.secret.access.key"), Find("aws.session.token"));

        string Required(string name) => Find(name) ?? throw new FormatException($"{name} is missing.");

        string? Find(string name) =>
            Unquoted(keys.GetValueOrDefault(OptionalPrefix + name) ?? keys.GetValueOrDefault(name)) is { Length: > 0 } value ? value : null;
    }

    /// <summary>Values are often pasted from a shell script or from JSON.</summary>
    private static string? Unquoted(string? value) =>
        value?.Trim() is [('"' or '\'') and var quote, .. var inner, var last] && last == quote ? inner : value?.Trim();
}
