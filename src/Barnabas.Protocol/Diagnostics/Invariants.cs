using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Barnabas.Protocol.Diagnostics;

/// <summary>
/// Lets a state machine check its own state after every event, so that a test or a simulation fails at the mistake and
/// not long after it. The machine asks <see cref="AreChecked"/> first. A check changes nothing that the machine uses,
/// and allocates nothing while it holds, because the tests of allocations run with it.
/// </summary>
internal static class Invariants
{
    /// <summary>
    /// Directory.Build.props sets this switch for our tests and simulators. It is a constant to the optimizing
    /// compiler, which removes the checks from every other program.
    /// </summary>
    public static bool AreChecked { get; } = AppContext.TryGetSwitch("Barnabas.CheckInvariants", out bool isOn) && isOn;

    /// <exception cref="BrokenInvariantException">The condition is false.</exception>
    public static void Require([DoesNotReturnIf(false)] bool holds, string violation)
    {
        if (!holds)
        {
            throw new BrokenInvariantException(violation);
        }
    }

    /// <summary>Formats the message only if the condition is false.</summary>
    /// <exception cref="BrokenInvariantException">The condition is false.</exception>
    public static void Require(
        [DoesNotReturnIf(false)] bool holds,
        [InterpolatedStringHandlerArgument(nameof(holds))] ref Violation violation)
    {
        if (!holds)
        {
            throw new BrokenInvariantException(violation.ToStringAndClear());
        }
    }

    [InterpolatedStringHandler]
    public ref struct Violation
    {
        private DefaultInterpolatedStringHandler _text;

        public Violation(int literalLength, int formattedCount, bool holds, out bool isNeeded)
        {
            isNeeded = !holds;
            _text = holds ? default : new DefaultInterpolatedStringHandler(literalLength, formattedCount);
        }

        public void AppendLiteral(string text) => _text.AppendLiteral(text);

        public void AppendFormatted<T>(T value) => _text.AppendFormatted(value);

        public string ToStringAndClear() => _text.ToStringAndClear();
    }
}
