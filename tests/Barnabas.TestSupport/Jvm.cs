using System.Diagnostics;

namespace Barnabas.Tests;

/// <summary>Settings for a JVM that lives for seconds and shares its cores.</summary>
public static class Jvm
{
    /// <summary>No optimizing compiler, no collector threads, no verification of Apache's released classes, and few page faults.</summary>
    public static IReadOnlyList<string> Flags { get; } =
    [
        "-XX:+IgnoreUnrecognizedVMOptions", "-XX:TieredStopAtLevel=1", "-XX:-UseG1GC", "-XX:+UseSerialGC", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
        "-XX:+UseTransparentHugePages", "-XX:-UsePerfData", "-XX:MetaspaceSize=128m", "-XX:-PrintWarnings", "-Xlog:disable", "-Xlog:all=error:stderr",
    ];

    /// <summary>Passes the flags to every JVM that <c>peers/bin/kafka</c> of the reference directory starts. Java says so in one line on standard error.</summary>
    public static ProcessStartInfo WithJvmFlags(this ProcessStartInfo script)
    {
        script.Environment["KAFKA_HEAP"] = "-Xmx512m";
        // Unlike the other variables that Java reads, this one overrides the command line.
        script.Environment["_JAVA_OPTIONS"] = string.Join(' ', Flags);
        return script;
    }
}
