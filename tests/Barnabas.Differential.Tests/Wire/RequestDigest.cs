using System.Collections;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Differential.Tests.Wire;

/// <summary>
/// A hash of the requests that a test sends, which shows whether a recording is still of these requests. Values that a broker makes up, such as ids and epochs, are
/// left out, so the hash is the same for every broker. Used by one test at a time.
/// </summary>
/// <param name="nameOf">What stands for a text that the broker made up, as in <see cref="Transcript"/>.</param>
internal sealed partial class RequestDigest(Func<string, string>? nameOf = null)
{
    private static readonly HashSet<string> s_madeUp = ["ProducerId", "V3AndBelowProducerId", "SessionId", "BrokerEpoch", "CurrentMetadataOffset", "Hmac", "ClusterId", "Path"];

    private readonly StringBuilder _steps = new();
    private readonly SortedSet<string> _preparations = new(StringComparer.Ordinal);

    public static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 6);

    public void Add(string step) => _steps.Append(step).Append('\n');

    /// <summary>Adds a request that is sent again until the broker is ready, so neither its place nor its number counts.</summary>
    public void AddPreparation(IRequest request, short version) => _preparations.Add(Describe(request, version));

    /// <summary>Returns the hash, and starts anew.</summary>
    public string Take()
    {
        string hash = Hash(_steps.AppendJoin('\n', _preparations).ToString());
        _steps.Clear();
        _preparations.Clear();
        return hash;
    }

    public string Describe(IRequest request, short version)
    {
        var text = new StringBuilder($"{request.ApiKey} v{version} ");
        Append(text, request);
        return text.ToString();
    }

    public static string Describe(RecordData records)
    {
        try
        {
            // By their content, because compressors differ between platforms.
            return string.Join(' ', RecordLines.Of("", records));
        }
        catch (Exception e) when (e is InvalidDataException or InvalidRecordsException or ArgumentException)
        {
            // The test has damaged them on purpose.
            return Convert.ToHexString(records.Memory.Span);
        }
    }

    private void Append(StringBuilder text, object? value)
    {
        switch (value)
        {
            case IMessage message:
                foreach (var property in Transcript.FieldsOf(message))
                {
                    object? field = property.GetValue(message);
                    Append(text, s_madeUp.Contains(property.Name) ? field is null or -1 or -1L : field);
                }

                break;
            case IList list:
                foreach (object? element in list)
                {
                    Append(text, element);
                }

                break;
            default:
                text.Append(value switch
                {
                    null => "null",
                    Guid id => id == Guid.Empty ? "none" : "id",
                    RecordData records => Describe(records),
                    ReadOnlyMemory<byte> bytes => Convert.ToHexString(bytes.Span),
                    string name => Uuid().Replace(nameOf?.Invoke(name) ?? name, "id"),
                    _ => value.ToString(),
                });
                break;
        }

        text.Append(';');
    }

    /// <summary>The end of a classic member's id.</summary>
    [GeneratedRegex("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")]
    private static partial Regex Uuid();
}
