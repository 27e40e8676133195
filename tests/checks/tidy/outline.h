// Finds the declarations of a file by matching braces. This is not a C++ parser, but is sufficient
// for Google-style code formatted by clang-format.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace eventlog::tidy {

struct Item {
  enum class Kind {
    kNamespace,    // and extern "C"
    kType,         // class, struct, union or enum, with a body
    kFunction,     // with a body
    kDeclaration,  // anything else that ends in a semicolon
  };
  enum class Access { kPublic, kHidden };

  Kind kind = Kind::kDeclaration;
  Access access = Access::kPublic;
  int parent = -1;     // index of the namespace or type around it
  std::string head;    // up to the body or the semicolon
  int first_line = 0;  // from 1
  int last_head_line = 0;
  int last_line = 0;
};

// Returns the items in namespaces and types, outermost first. Function bodies are not examined.
// `code` must come from SplitSource, without directives.
std::vector<Item> Outline(std::string_view code);

// Returns `head` without template parameters, attributes and anything in angle brackets.
std::string WithoutTemplates(std::string_view head);
// The name of a namespace ("" when it has none) or a type, by its head.
std::string NameOfScope(const Item& item);
// Returns the name before the parameters, or "" if the item is not a function.
std::string NameOfFunction(const Item& item);
// Whether it is a field of a type.
bool IsField(const Item& item);
// Whether an item of a type is a member function, including a constructor, a destructor or an
// operator. Friends and deleted functions are not.
bool IsMethod(const Item& item);

}  // namespace eventlog::tidy
