using System.Collections;
using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.WebConsole.EndToEnd.Tests.Limits;

/// <summary>Builds large requests from the messages' properties and the list of routes, so that new ones are covered too.</summary>
internal static partial class LargeRequests
{
    private const int MaxString = 32_000;

    /// <summary>A heap of 256 MiB has room for one such request at a time.</summary>
    private const int AdmittedElements = 60_000;

    /// <summary>The most elements that the protocol permits, as many as the budget admits, and the longest strings.</summary>
    public static IEnumerable<byte[]> Of(ApiFacts api)
    {
        short version = Math.Max(api.HighestStableVersion, api.LowestVersion);
        IRequest texts = Create(api.Key);
        foreach (PropertyInfo property in texts.GetType().GetProperties().Where(static property => property.CanWrite))
        {
            Fill(texts, property, new string('?', MaxString), 4 << 20, () => TryEncode(texts, version) is not null);
        }

        yield return Encode(texts, version);
        foreach (PropertyInfo list in texts.GetType().GetProperties().Where(static property => property.PropertyType.IsAssignableTo(typeof(IList))))
        {
            // A list that this version lacks is refused or left out. Unknown tags are the same for all APIs.
            if (list.PropertyType != typeof(List<RawTaggedField>) && With(list, 2, 1)?.Length > With(list, 1, 1)?.Length)
            {
                yield return With(list, AdmittedElements, 1)!;
                yield return With(list, 100, MaxString)!;

                // The same code refuses these for every API.
                if (Storm.IsOn || api.Key is ApiKey.Produce or ApiKey.DescribeGroups)
                {
                    yield return With(list, 999_000, 0)!;
                }
            }
        }

        byte[]? With(PropertyInfo list, int count, int textLength)
        {
            IRequest request = Create(api.Key);
            Type type = list.PropertyType.GenericTypeArguments[0];
            PropertyInfo? name = Array.Find(type.GetProperties(), static property => property.PropertyType == typeof(string));
            var items = (IList)Activator.CreateInstance(list.PropertyType, count)!;
            object? item = null;
            for (int i = 0; i < count; i++)
            {
                if (item is null || textLength > 0)
                {
                    // No topic may have such a name, so none is created.
                    string text = textLength == 0 ? "" : $"?{i}".PadRight(textLength, '?');
                    item = type == typeof(string) ? text : Activator.CreateInstance(type);
                    name?.SetValue(item, text);
                }

                items.Add(item);
            }

            list.SetValue(request, items);
            return TryEncode(request, version);
        }
    }

    /// <summary>Every route with the largest body, or many times in a row. Those that delete come last.</summary>
    public static IEnumerable<byte[]> OfHttp(string subject)
    {
        string body = $$"""{"schema":"{{new string('x', (4 << 20) - 20)}}"}""";
        string[] routes = Repository.Read("tests/Barnabas.Architecture.Tests/Releases/http-routes.txt").Split('\n', StringSplitOptions.RemoveEmptyEntries);
        foreach (string route in routes.Concat(["GET /app.js", "GET /metrics"]).Reverse())
        {
            string target = Parameter().Replace(route.Replace("{subject}", subject), "1");
            string head = $"{target}?name={subject}&subject={subject}&version=1 HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n";
            yield return Encoding.UTF8.GetBytes(route.StartsWith("GET", StringComparison.Ordinal)
                ? string.Concat(Enumerable.Repeat($"{head}\r\n", 4))
                : $"{head}Content-Length: {body.Length}\r\n\r\n{body}");
        }
    }

    public static byte[] Encode(IRequest request, short version)
    {
        using MessageWriter writer = LimitedNode.Encode(request, version);
        return writer.WrittenSpan.ToArray();
    }

    /// <summary>Without acks, Produce would have no response.</summary>
    private static IRequest Create(ApiKey key) => key == ApiKey.Produce ? new ProduceRequest { Acks = 1 } : ApiTable.CreateRequest(key);

    private static byte[]? TryEncode(IRequest request, short version)
    {
        try
        {
            return Encode(request, version);
        }
        catch (ProtocolException)
        {
            return null;
        }
    }

    private static void Fill(IRequest request, PropertyInfo property, string text, int bytes, Func<bool> isValid)
    {
        bool isText = property.PropertyType == typeof(string);
        if (isText || property.PropertyType == typeof(ReadOnlyMemory<byte>))
        {
            object? before = property.GetValue(request);
            property.SetValue(request, isText ? text : new ReadOnlyMemory<byte>(new byte[bytes]));
            if (!isValid())
            {
                property.SetValue(request, before);
            }
        }
    }

    [GeneratedRegex(@"\{\w*\}")]
    private static partial Regex Parameter();
}
