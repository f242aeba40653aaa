namespace Barnabas.Network.Security;

/// <summary>The system properties (<c>-Dname=value</c>) that Kafka's start scripts pass to Java in <c>KAFKA_OPTS</c>. Stateless.</summary>
internal static class JavaOptions
{
    /// <summary>The properties in this process's <c>KAFKA_OPTS</c>.</summary>
    public static IReadOnlyDictionary<string, string> OfProcess() => Parse(Environment.GetEnvironmentVariable("KAFKA_OPTS") ?? "");

    /// <summary>Options other than <c>-D</c> are skipped, and the last value of a name wins.</summary>
    public static IReadOnlyDictionary<string, string> Parse(string options)
    {
        Dictionary<string, string> properties = new(StringComparer.Ordinal);
        foreach (string word in Words(options))
        {
            // Files of environment variables often leave their quotes in the value.
            if (word.TrimStart('"', '\'') is ['-', 'D', .. var property])
            {
                string[] parts = property.Split('=', 2);
                properties[parts[0]] = parts.Length == 2 ? parts[1].Trim('"', '\'') : "";
            }
        }

        return properties;
    }

    /// <summary>
    /// Splits at white space, but not within quotes around one value or one option, as in <c>-Dfile="a b"</c>. Quotes around several options were meant for a shell.
    /// </summary>
    private static IEnumerable<string> Words(string options)
    {
        string[] pieces = options.Split([' ', '\t', '\n', '\r']);
        for (int i = 0; i < pieces.Length; i++)
        {
            string piece = pieces[i];
            int start = piece is ['"' or '\'', ..] ? 0 : piece.IndexOf('=') + 1;
            if (piece.AsSpan(start) is [('"' or '\'') and var quote, .. var rest] && !rest.Contains(quote))
            {
                int last = Array.FindIndex(pieces, i + 1, later => later.Contains(quote) || later.StartsWith("-D", StringComparison.Ordinal) || later.StartsWith("-X", StringComparison.Ordinal));
                if (last >= 0 && pieces[last].EndsWith(quote) && !pieces[last].StartsWith('-'))
                {
                    (piece, i) = (string.Join(' ', pieces[i..(last + 1)]), last);
                }
            }

            yield return piece;
        }
    }
}
