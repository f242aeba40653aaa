using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Tokens;

/// <summary>The life of a delegation token through our tool, on any cluster.</summary>
internal static class TokenLife
{
    /// <param name="connection">The flags with which a super user logs in.</param>
    /// <param name="user">That user's name.</param>
    public static async Task CheckAsync(string connection, string user)
    {
        await SameAsync("create", $"--create --max-life-time-period 7200000 --owner-principal User:by-{{by}} --renewer-principal User:{user}");
        // Each call may reach another broker, which need not have heard of the token yet.
        JsonElement[] tokens = [];
        await Until.ReachedAsync("the token is there", async () => (tokens = await OursAsync()).Length == 1);
        await Until.ReachedAsync(
            "the token is described as in Expected/delegation-tokens-describe.txt",
            async () => await Record.ExceptionAsync(() => SameAsync("describe", "--describe --owner-principal User:by-{by}")) is null);
        JsonElement created = tokens[0];
        Assert.Equal(TimeSpan.FromHours(2), DateOf(created, "maxDate") - DateOf(created, "issueDate"));
        string hmac = created.GetProperty("hmac").GetString()!;

        string renewed = await RunAsync($"--renew --hmac {hmac} --renew-time-period 600000");

        Assert.Matches(@"^Calling renew token operation with hmac :\[hidden\] , renew-time-period :600000\nCompleted renew operation. New expiry date : [\dT:-]{16}\n$", renewed);
        await Until.ReachedAsync("the token has its new expiry", async () => await OursAsync() is [var token] && DateOf(token, "expiryDate") < DateOf(created, "expiryDate"));
        await RunAsync($"--expire --hmac {hmac}");
        await Until.ReachedAsync("the token is gone", async () => (await OursAsync()).Length == 0);

        async Task<string> RunAsync(string arguments) => (await OurTool.RunAsync("delegation-tokens", $"{connection} {arguments}")).Succeeded().Out;

        async Task<JsonElement[]> OursAsync() =>
            [.. JsonDocument.Parse(await RunAsync("--describe --output json")).RootElement.EnumerateArray().Where(static token => token.GetProperty("owner").ValueEquals("User:by-ours"))];

        Task SameAsync(string name, string arguments) => Comparison.SameAsync($"delegation-tokens-{name}", "delegation-tokens", $"{connection} {arguments}", text =>
            Regex.Replace(text.Replace($"User:{user}", "{user}"), @"\S{86}==|(?<=tokenId : |\n)[\w-]{22}(?=\s)|\d{4}-\d\d-\d\dT\d\d:\d\d", static match => new string('#', match.Length)));
    }

    private static DateTime DateOf(JsonElement token, string name) => token.GetProperty(name).GetDateTime().ToUniversalTime();
}
