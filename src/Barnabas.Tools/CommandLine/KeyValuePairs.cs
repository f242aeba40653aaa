namespace Barnabas.Tools.CommandLine;

/// <summary>Parses flag values of the form <c>key=value</c>. Stateless.</summary>
internal static class KeyValuePairs
{
    /// <summary>Parses the values of a flag. If a key is repeated, the last value wins. A key without a value gets an empty string.</summary>
    /// <exception cref="UsageException">A key is missing.</exception>
    public static Dictionary<string, string> Parse(string flag, IEnumerable<string>? values)
    {
        Dictionary<string, string> pairs = new(StringComparer.Ordinal);
        foreach ((int index, string value) in (values ?? []).Index())
        {
            int equals = value.IndexOf('=');
            if (equals <= 0)
            {
                // The value may be a password that a space has separated from its key.
                throw new UsageException($"Check value {index + 1} of {flag}, which is not key=value.");
            }

            pairs[value[..equals]] = value[(equals + 1)..];
        }

        return pairs;
    }
}
