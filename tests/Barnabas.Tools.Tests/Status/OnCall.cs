using System.Text.Json.Nodes;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Status;

/// <summary>An operator who watches <c>cluster status</c>, and runs the commands that it suggests.</summary>
internal sealed class OnCall(string servers, string flags = "")
{
    public Task<ToolResult> TryAsync(string command, string input = "")
    {
        string[] words = OurTool.Words($"{command} --bootstrap-server {servers} {flags}");
        return OurTool.RunAsync(words[0], words[1..], input);
    }

    public async Task<string> RunAsync(string command, string input = "") => (await TryAsync(command, input)).Succeeded().Out;

    /// <summary>Repeats a command until it prints a text, because its short timeouts expire on a busy machine.</summary>
    public async Task<ToolResult> ReadsAsync(string command, params string[] texts)
    {
        ToolResult? last = null;
        await Until.ReachedAsync(
            $"{command} prints {string.Join(" and ", texts)}", async () => texts.All((last = await TryAsync(command)).Out.Contains));
        return last!;
    }

    /// <summary>Waits until these are all the problems, in this order, and returns the first.</summary>
    public async Task<JsonNode> SeesAsync(params string[] codes) =>
        (await UntilAsync(1, status => ProblemsOf(status).Select(static one => $"{one["code"]}").SequenceEqual(codes)))["problems"]![0]!;

    /// <summary>Waits for a problem that mentions a text, whatever else is wrong.</summary>
    public async Task<JsonNode> SeesAmongOthersAsync(string code, string text = "")
    {
        return Find(await UntilAsync(1, status => Find(status) is not null))!;

        JsonNode? Find(JsonNode status) => ProblemsOf(status).FirstOrDefault(one => $"{one["code"]}" == code && $"{one}".Contains(text));
    }

    public Task<JsonNode> SeesNoProblemAsync() => UntilAsync(0, static status => $"{status["status"]}" == "healthy");

    /// <summary>Runs the first command of a problem's fix, with values for its placeholders.</summary>
    public Task FixAsync(JsonNode problem, params (string Placeholder, string Value)[] values)
    {
        string[] words = OurTool.Words($"{problem["fix"]}".Split('`')[1].Replace("--bootstrap-server HOST:PORT", "").Replace("'", ""));
        Assert.Equal("barnabas", words[0]);
        return RunAsync(string.Join(' ', words.Skip(1).Select(word => values.ToDictionary().GetValueOrDefault(word, word))));
    }

    public async Task<JsonNode> UntilAsync(int exitCode, Predicate<JsonNode> holds)
    {
        ToolResult? last = null;
        try
        {
            await Until.ReachedAsync("the status is as expected", async () =>
            {
                last = await TryAsync("cluster status --output json");
                return last.ExitCode == exitCode && holds(JsonNode.Parse(last.Out)![0]!);
            });
        }
        catch (TimeoutException timeout)
        {
            throw new TimeoutException($"{timeout.Message} It was: {last?.Out}{last?.Error}");
        }

        return JsonNode.Parse(last!.Out)![0]!;
    }

    private static IEnumerable<JsonNode> ProblemsOf(JsonNode status) => status["problems"]!.AsArray().OfType<JsonNode>();
}
