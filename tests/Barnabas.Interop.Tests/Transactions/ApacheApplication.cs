namespace Barnabas.Interop.Tests.Transactions;

/// <summary>Kafka Streams, Connect or MirrorMaker 2 of Apache Kafka 4.3.</summary>
internal static class ApacheApplication
{
    private const string Version = "4.3";

    /// <summary>The application that is in this jar. Skips the test if the reference directory lacks it.</summary>
    public static async Task<ClientProcess> OfAsync(string jar, string main, params string[] arguments)
    {
        ApacheKafka.Require(Version);
        string libraries = ApacheKafka.Libraries(Version, jar);
        string[] command = await JavaCommand.DescribeAsync(Version, "512m", main, arguments);
        // At the end, because the class archive counts only for a class path that begins with its own.
        command[Array.IndexOf(command, "-cp") + 1] += $":{libraries}/*";
        return new("java", command);
    }
}
