using System.Text;
using System.Text.Json.Nodes;

namespace Barnabas.WebConsole.Tests.Fixtures;

/// <summary>Calls a schema registry's REST API, and checks the form that all its responses have.</summary>
internal static class RegistryCalls
{
    public static HttpContent Schema => JsonContent.Create(new { schema = "\"string\"" });

    public static (string, string) Basic(string user, string password) =>
        ("Authorization", $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"))}");

    /// <summary>Makes a call such as "GET /subjects". The expected code is 200 or an <c>error_code</c>.</summary>
    public static async Task<JsonNode> AskAsync(
        this HttpClient http, string url, string call, int expected, HttpContent? body = null, params (string, string)[] headers)
    {
        Uri uri = new(url + call.Split(' ')[1], new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using HttpRequestMessage request = new(new(call.Split(' ')[0]), uri) { Content = body };
        Array.ForEach(headers, header => request.Headers.TryAddWithoutValidation(header.Item1, header.Item2));
        using var response = await http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode == (expected < 1000 ? expected : expected / 100), $"{call}: {response.StatusCode} {text}");
        Assert.Equal("application/vnd.schemaregistry.v1+json", response.Content.Headers.ContentType?.MediaType);
        Assert.Equal(expected == 40101, response.Headers.WwwAuthenticate.Any(challenge => challenge.Scheme == "Basic"));
        var answer = JsonNode.Parse(text)!;
        Assert.Equal(expected, expected == 200 ? 200 : (int)answer["error_code"]!);
        return answer;
    }
}
