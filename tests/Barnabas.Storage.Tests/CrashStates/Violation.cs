namespace Barnabas.Storage.Tests.CrashStates;

/// <param name="Rule">What is wrong, without numbers, so that findings of one kind can be grouped.</param>
/// <param name="Detail">Where it is wrong.</param>
internal sealed record Violation(string Rule, string Detail)
{
    public static Violation Of(Exception failure) => new($"throws {failure.GetType().Name}", failure.ToString());
}
