namespace Gantry.Compose.Reading;

/// <summary>How a tag changes the merge of a node with the previous file.</summary>
internal enum MergeTag
{
    None,

    /// <summary><c>!reset</c>: remove the earlier file's value.</summary>
    Reset,

    /// <summary><c>!override</c>: replace the earlier file's value without merging.</summary>
    Override,
}
