namespace Gantry.Worker.Networking;

/// <summary>
/// Reading or writing the kernel's tables failed. Nothing was changed: a transaction applies completely or not at all.
/// </summary>
internal sealed class NetworkingException(string message, Exception? inner = null) : Exception(message, inner);
