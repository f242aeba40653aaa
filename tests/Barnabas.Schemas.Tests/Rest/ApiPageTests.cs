using System.Text.RegularExpressions;
using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Rest;

namespace Barnabas.Schemas.Tests.Rest;

/// <summary>The reference has the routes and error codes of the code. With BARNABAS_UPDATE=1 its tables are rewritten instead.</summary>
public sealed partial class ApiPageTests
{
    private static readonly string[] Methods = ["GET", "POST", "PUT", "DELETE"];

    private readonly RegistryApi _api = new("cluster");

    [Fact]
    public void The_page_has_every_route_and_error_code()
    {
        var page = new GeneratedPage("docs/reference/registry-api.md");

        // The router is a switch over list patterns, so the paths come from its source. The API itself says which methods each one takes.
        string router = Repository.Read("src/Barnabas.Schemas/Rest/RegistryApi.cs");
        string[] paths = [.. RoutePattern().Matches(router).Select(static route => PathOf(route.Groups[1].Value))];
        Assert.Contains("/subjects/{subject}/versions", paths);
        IEnumerable<string> routes =
            from path in paths
            select $"| `{path}` | {string.Join(", ", Methods.Where(method => Takes(path, method)))} | {page.WrittenCell($"`{path}`", 2)} |";
        page.Replace("routes", ["| path | methods | purpose and parameters |", "|---|---|---|", .. routes]);

        IEnumerable<string> errors =
            from code in Enum.GetValues<RegistryErrorCode>()
            select $"| {(int)code} | {page.WrittenCell($"{(int)code}", 1)} |";
        page.Replace("errors", ["| code | meaning |", "|---|---|", .. errors]);

        page.Check(nameof(ApiPageTests));
        Assert.DoesNotContain("|  |", page.Text);
    }

    private static string PathOf(string pattern) => string.Concat(pattern.Split(", ").Select(static segment => segment switch
    {
        "_" => "/…",
        ".." => "",
        ['"', .. var literal, '"'] => $"/{literal}",
        _ => $"/{{{segment["var ".Length..]}}}",
    }));

    private bool Takes(string path, string method)
    {
        var request = new RegistryRequest(method, Parameter().Replace(path, "1"), ReadOnlyMemory<byte>.Empty);
        return _api.Decide(RegistryState.Empty, request, FullAccess.Instance).Response.Status != (int)RegistryErrorCode.MethodNotAllowed;
    }

    [GeneratedRegex("""^ +\[(".*?)\] =>""", RegexOptions.Multiline)]
    private static partial Regex RoutePattern();

    [GeneratedRegex(@"\{\w+\}|…")]
    private static partial Regex Parameter();
}
