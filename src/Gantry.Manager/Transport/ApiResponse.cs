namespace Gantry.Manager.Transport;

/// <summary>A complete response, kept so that a repeated request gets the same one.</summary>
internal sealed record ApiResponse(int Status, byte[] Body, string ContentType = "application/json");
