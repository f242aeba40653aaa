using Barnabas.ZooKeeper.Tests;

namespace Barnabas.Servers.EndToEnd.Tests.ZooKeeper;

/// <summary>The base of tests that also start programs: our executable, and those that come with Apache Kafka 3.9.</summary>
public abstract class ProcessLab : Lab
{
    internal const string ApacheServer = "org.apache.zookeeper.server.quorum.QuorumPeerMain";

    internal const string ApacheVersion = "3.9";

    internal static string Executable => BrokerProcess.Executable();

    internal ChildProcess Spawn(ServerFiles server) => Own(new ChildProcess(Executable, ["zookeeper", "start", server.Configuration]));

    internal ChildProcess SpawnApache(ServerFiles server, params string[] javaOptions) =>
        Java([.. javaOptions, "-Dzookeeper.jmx.log4j.disable=true"], ApacheServer, [server.Configuration]);

    /// <summary>Skips the test if Apache Kafka or Java is missing.</summary>
    internal ChildProcess Java(string[] options, string main, string[] arguments, string input = "")
    {
        ApacheKafka.Require(ApacheVersion);
        return Own(new ChildProcess("java", JavaCommand.Describe(ApacheVersion, ["-Xmx256m", "-Dfile.encoding=UTF-8", .. options], main, arguments), input));
    }

    /// <summary>Runs Apache's shell, and leaves its log lines out.</summary>
    internal Task<(int ExitCode, string Out, string Error)> ApacheShellAsync(string[] arguments, string input = "", params string[] javaOptions) => Java(
        [.. javaOptions, $"-Dlog4j.configuration=file:{Write("log4j.rootLogger=OFF")}"],
        "org.apache.zookeeper.ZooKeeperMainWithTlsSupportForKafka",
        ["-server", .. arguments],
        input).ResultAsync();
}
