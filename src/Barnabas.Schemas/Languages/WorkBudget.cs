namespace Barnabas.Schemas.Languages;

/// <summary>Ends a walk that takes too many steps. Types can refer to each other, so the size of a schema does not bound the work.</summary>
/// <param name="steps">How many steps the walk may take.</param>
/// <param name="exhausted">Makes the exception that ends it.</param>
internal sealed class WorkBudget(long steps, Func<Exception> exhausted)
{
    private const int StepsPerReservation = 1 << 14;
    private const int BytesPerStep = 32;

    private long _reservedSteps = StepsPerReservation;

    public long Spent { get; private set; }

    /// <summary>Gets the total of the memory that the steps so far and the next ones may keep.</summary>
    public Action<long>? Reserve { get; set; }

    public static WorkBudget ForComparison() => new(
        SchemaLimits.MaxComparisonSteps,
        static () => new InvalidSchemaException("The schemas are too complex to compare. Simplify them, or set the subject's compatibility to NONE."));

    /// <summary>For a walk over a value of <paramref name="size"/> bytes.</summary>
    public static WorkBudget ForValue(int size) => new(
        1_000_000 + (16L * size), static () => new InvalidPayloadException("Checking the value against its schema takes too many steps."));

    public void Spend(long count = 1)
    {
        Spent += count;
        if (Spent > steps)
        {
            throw exhausted();
        }

        if (Spent > _reservedSteps)
        {
            _reservedSteps = Spent + StepsPerReservation;
            Reserve?.Invoke(BytesPerStep * _reservedSteps);
        }
    }
}
