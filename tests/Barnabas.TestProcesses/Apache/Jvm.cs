namespace Barnabas.Tests.Processes;

/// <summary>Settings for a JVM that lives for seconds and shares its cores.</summary>
internal static class Jvm
{
    /// <summary>No optimizing compiler, no collector threads, no verification of Apache's released classes, and few page faults.</summary>
    public static IReadOnlyList<string> Flags { get; } =
    [
        "-XX:+IgnoreUnrecognizedVMOptions", "-XX:TieredStopAtLevel=1", "-XX:-UseG1GC", "-XX:+UseSerialGC", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
        "-XX:+UseTransparentHugePages", "-XX:-UsePerfData", "-XX:MetaspaceSize=128m", "-XX:-PrintWarnings", "-Xlog:disable", "-Xlog:all=error:stderr",
    ];
}
