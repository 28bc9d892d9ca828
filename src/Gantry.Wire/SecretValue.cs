namespace Gantry.Wire;

/// <summary>The value of a secret or config, on its way to a task. Never stored or logged.</summary>
public sealed record SecretValue(byte[] Bytes);
