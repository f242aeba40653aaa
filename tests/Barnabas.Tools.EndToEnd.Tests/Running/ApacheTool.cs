namespace Barnabas.Tools.EndToEnd.Tests.Running;

/// <summary>Runs Apache Kafka's tools for <see cref="Tools.Tests.Running.Recording"/>, which finds this class and its method by their names.</summary>
internal static class ApacheTool
{
    /// <summary>Starts a JVM for each call, because a <see cref="ToolSession"/> passes output on by lines and a recording needs the exact text.</summary>
    public static async Task<ToolResult> RunAsync(string tool, string[] arguments, string input)
    {
        var result = await Tool.JavaAsync(tool, string.Join(' ', arguments), input);
        return new(result.ExitCode, result.Out, result.Error);
    }
}
