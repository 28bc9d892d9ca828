namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/stacks/{name}/chunks</c>.</summary>
/// <param name="Chunks">Pieces of the project's files, each at most 1 MiB, in Base64.</param>
public sealed record ChunkUploadRequest(IReadOnlyList<byte[]> Chunks);

/// <summary>The chunks that the stack's next deploy can use.</summary>
/// <param name="Digests">In the order of the request.</param>
public sealed record ChunkUploadResponse(IReadOnlyList<string> Digests);
