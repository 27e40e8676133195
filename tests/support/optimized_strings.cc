// Tests are compiled without optimization, and in C++20 each of their object files has its own copy
// of the members of std::string. The linker keeps the first copy, for the library's calls too. This
// file is optimized and linked first, which saves about a tenth of the tests' CPU time.
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#ifdef __GLIBCXX__
template class std::basic_string<char>;
template std::string::basic_string(std::istreambuf_iterator<char>, std::istreambuf_iterator<char>,
                                   const std::allocator<char>&);
template class std::basic_string_view<char>;
template class std::vector<char>;
template class std::vector<std::string>;
#endif
