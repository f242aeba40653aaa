namespace Barnabas.Interop.Tests.Transactions;

/// <summary>Kafka Streams, Connect or MirrorMaker 2 of Apache Kafka.</summary>
internal static class ApacheApplication
{
    /// <summary>The application that is in this jar of 4.3. Skips the test if the reference directory lacks it.</summary>
    public static Task<ClientProcess> OfAsync(string jar, string main, params string[] arguments) => OfVersionAsync("4.3", jar, main, arguments);

    public static async Task<ClientProcess> OfVersionAsync(string version, string jar, string main, params string[] arguments)
    {
        ApacheKafka.Require(version);
        string libraries = ApacheKafka.Libraries(version, jar);
        string[] command = await JavaCommand.DescribeAsync(version, "512m", main, arguments);
        // At the end, because the class archive counts only for a class path that begins with its own.
        command[Array.IndexOf(command, "-cp") + 1] += $":{libraries}/*";
        return new("java", command);
    }
}
