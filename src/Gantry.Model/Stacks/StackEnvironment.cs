using System.Text.Json.Serialization;
using Gantry.Model.Secrets;

namespace Gantry.Model.Stacks;

/// <summary>What the cluster keeps for a stack in place of its local files. Like its volumes, it outlives a removed stack.</summary>
/// <param name="SealedVariables">A JSON object, encrypted; empty if there are none.</param>
/// <param name="Version">Counts the changes of the variables.</param>
public sealed record StackEnvironment(string Stack, byte[] SealedVariables, int Version) : IEncryptedObject
{
    /// <inheritdoc cref="Api.DeployInputs.UsesIgnoredOverride"/>
    public bool? UsesIgnoredOverride { get; init; }

    /// <summary>
    /// The variables whose last change has failed, or waits for a build. Deploys use the values of the running revision instead.
    /// Null: none.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? NotApplied
    {
        get;
        init => field = value is [] ? null : value;
    }

    byte[] IEncryptedObject.Ciphertext => SealedVariables;

    string IEncryptedObject.Description => $"the variables of stack {Stack}";

    bool IEncryptedObject.IsNeededByTasks => false;

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            SealedVariables = ciphertext,
        };
}
