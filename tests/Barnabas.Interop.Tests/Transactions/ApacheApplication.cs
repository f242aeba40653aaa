namespace Barnabas.Interop.Tests.Transactions;

/// <summary>Kafka Streams, Connect or MirrorMaker 2 of Apache Kafka 4.3.</summary>
internal static class ApacheApplication
{
    private const string Version = "4.3";

    /// <summary>The application that is in this jar. Skips the test if the reference directory lacks it.</summary>
    public static ClientProcess Of(string jar, string main, params string[] arguments)
    {
        Storm.Require();
        ApacheKafka.Require(Version);
        string[] command = JavaCommand.Describe(Version, ["-Xmx512m"], main, arguments);
        command[Array.IndexOf(command, "-cp") + 1] += $":{ApacheKafka.Libraries(Version, jar)}/*";
        return new("java", command);
    }
}
