using Barnabas.Metadata.Balancing;

namespace Barnabas.Broker.Configuration.Constraints;

/// <summary>Regular expressions for names of topics, in Java's syntax and separated by commas.</summary>
internal sealed record TopicPatternConstraint : ConfigConstraint
{
    public override string Description => "regular expressions";

    public override string? Violation(string key, object? value)
    {
        try
        {
            _ = Goals.Exclusion(value as string ?? "");
            return null;
        }
        catch (FormatException failure)
        {
            return Invalid(key, value, $"It is not a regular expression that can be used: {failure.Message}");
        }
    }
}
