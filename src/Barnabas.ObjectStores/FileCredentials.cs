using Amazon.Runtime;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.ObjectStores;

/// <summary>
/// Credentials in the file that Aiven's <c>aws.credentials.file</c> names. Another program renews them, so the file is read for
/// each request. Thread-safe.
/// </summary>
internal sealed class FileCredentials(string path) : AWSCredentials
{
    private const string Prefix = "rsm.config.storage.aws.";

    public override ImmutableCredentials GetCredentials()
    {
        string[] lines = ReadLines();
        return new ImmutableCredentials(Required("access.key.id"), Required("secret.access.key"), Find(lines, "session.token"));

        string Required(string name) => Find(lines, name)
            ?? throw new ObjectStoreException(StoreFault.AccessDenied, $"The file of credentials, {path}, lacks {Prefix}{name}.");
    }

    /// <summary>Java writes a backslash before each = in a value. No credential has a backslash of its own.</summary>
    private static string? Find(string[] lines, string name) => lines
        .Select(static line => line.Split(['=', ':'], 2, StringSplitOptions.TrimEntries))
        .Where(pair => pair is [_, { Length: > 0 }] && pair[0] == Prefix + name)
        .Select(static pair => pair[1].Replace("\\", "", StringComparison.Ordinal))
        .LastOrDefault();

    private string[] ReadLines()
    {
        try
        {
            return File.ReadAllLines(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ObjectStoreException(StoreFault.AccessDenied, $"Could not read the file of credentials: {failure.Message}", failure);
        }
    }
}
