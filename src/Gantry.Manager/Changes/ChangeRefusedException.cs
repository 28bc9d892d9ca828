namespace Gantry.Manager.Changes;

/// <summary>A step deep inside a change has refused it. The same input would be refused again.</summary>
internal sealed class ChangeRefusedException(StackChangeOutcome refusal)
    : Exception($"The change was refused: {refusal}")
{
    public ChangeRefusedException(string reason)
        : this(new StackChangeOutcome.Rejected(reason)) { }

    public StackChangeOutcome Refusal => refusal;
}
