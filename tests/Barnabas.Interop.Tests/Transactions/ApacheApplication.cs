using Barnabas.Interop.Tests.Brokers;
using Barnabas.Interop.Tests.Processes;

namespace Barnabas.Interop.Tests.Transactions;

/// <summary>Finds Kafka Streams or Connect in the reference directory: <c>peers/applications-4.3</c> or <c>-3.9</c> has the <c>libs</c> of that release of Apache Kafka.</summary>
internal static class ApacheApplication
{
    /// <summary>The application of the newest release that has this jar. Skips the test if none has.</summary>
    public static ClientProcess Of(string jar, string main, params string[] arguments)
    {
        string? version = Array.Find(["4.3", "3.9"], version => Directory.Exists(LibsOf(version)) && Directory.EnumerateFiles(LibsOf(version), $"{jar}-*.jar").Any());
        Assert.SkipWhen(version is null, $"There is no {jar}-*.jar in {LibsOf("4.3")}: copy the libs folder of Apache Kafka's download there (BARNABAS_REFERENCE).");
        Tool.RequireApache(version);
        Storm.Require();
        string[] command = JavaCommand.Describe(version, ["-Xmx512m"], main, arguments);
        command[Array.IndexOf(command, "-cp") + 1] += $":{LibsOf(version)}/*";
        return new("java", command);
    }

    private static string LibsOf(string version) => Path.Combine(Reference.Peers, $"applications-{version}");
}
