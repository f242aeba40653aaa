namespace Barnabas.Tools.EndToEnd.Tests.Running;

/// <summary>Runs Apache Kafka's tools for <see cref="Tools.Tests.Running.Recording"/>, which finds this class and its method by their names.</summary>
internal static class ApacheTool
{
    /// <summary>
    /// A recording needs the exact text, so each call starts a plain JVM: a <see cref="ToolSession"/> passes output on by lines, and the
    /// <see cref="ClassArchive"/> changes the order of the JSON properties that the verifiable tools find by reflection.
    /// </summary>
    public static async Task<ToolResult> RunAsync(string version, string tool, string[] arguments, string input)
    {
        ApacheKafka.Require(version);
        var result = await Tool.RunAsync("java", JavaCommand.Describe(version, ["-Xmx256m"], Tool.MainClass(tool, version), arguments), input);
        return new(result.ExitCode, result.Out, result.Error);
    }
}
