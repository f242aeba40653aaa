using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Protocol.Configuration;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Measuring;

/// <summary>Creates the values of the records to send. Each value is valid until the next one is requested. Not thread-safe.</summary>
internal sealed class Payloads
{
    private readonly Letters _letters = new();
    private readonly Func<long, byte[]> _make;

    private Payloads(Func<Letters, long, byte[]> make) => _make = number => make(_letters, number);

    /// <summary>Values of this many random letters.</summary>
    public static Payloads OfSize(int bytes)
    {
        byte[] value = new byte[bytes];
        return new((letters, _) =>
        {
            letters.Fill(value);
            return value;
        });
    }

    /// <summary>Values that contain the record's number as text.</summary>
    public static Payloads OfNumbers() => new(static (_, number) => Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture)));

    /// <summary>Values chosen at random from a list.</summary>
    public static Payloads OneOf(IReadOnlyList<byte[]> values) => new((letters, _) => values[letters.Below(values.Count)]);

    /// <summary>
    /// Reads values from a file, split at matches of the regular expression <paramref name="delimiter"/>. As in Kafka's tool, trailing delimiters are ignored.
    /// </summary>
    /// <exception cref="UsageException">The file is empty or cannot be read, or the delimiter is not a valid regular expression.</exception>
    public static IReadOnlyList<byte[]> Read(string path, string delimiter)
    {
        try
        {
            string text = TextFile.Read(path);
            if (text.Length == 0)
            {
                throw new UsageException($"--payload-file: {path} is empty.");
            }

            string[] values = Regex.Split(text, delimiter, RegexOptions.CultureInvariant);
            int last = Array.FindLastIndex(values, static value => value.Length > 0);
            return [.. values.Take(Math.Max(1, last + 1)).Select(Encoding.UTF8.GetBytes)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"--payload-file: {path} cannot be read: {e.Message}");
        }
        catch (RegexParseException e)
        {
            throw new UsageException($"--payload-delimiter is '{delimiter}', which is not a regular expression: {e.Message}");
        }
    }

    public byte[] Next(long number) => _make(number);
}
