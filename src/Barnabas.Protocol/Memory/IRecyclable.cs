namespace Barnabas.Memory;

/// <summary>An object that <see cref="Spares"/> keeps for another use.</summary>
internal interface IRecyclable
{
    /// <summary>Whether the object is as <see cref="Poison"/> has left it.</summary>
    bool IsPoisoned { get; }

    /// <summary>Gives every field its default, returns the elements of the lists to the spares, and sets nullable lists to null.</summary>
    void Reset();

    /// <summary>Fills an object that has been reset with values that no test expects.</summary>
    void Poison();
}
