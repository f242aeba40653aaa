using Xunit.v3;

namespace Barnabas.Tests;

/// <summary>
/// Marks a test, or all tests of a class, that takes about a second or more. Only a bare <c>./test.sh</c> leaves it out.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class SlowAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [KeyValuePair.Create("cost", "slow")];
}
